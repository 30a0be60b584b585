"""Series that are written by hand, as the input of the model of the delivery."""

from lab.delivery.exports import Exports, Scrape, Series


def exported(*problems):
    """Return the scrapes of one sidecar. Each problem is a check, its member, its beginning and its end."""

    def weights(now):
        return {Series(name, peer): 4 * (began <= now < end) for name, peer, began, end in problems}

    return Exports({"n1": {now: Scrape(4, weights(now)) for now in range(5, 300, 5)}})
