"""Which alerts the rules raise from the series of a cluster's sidecars."""


def sight(story):
    return story.health.witness(story.table)


def firing(sidecars, scraped=None):
    """Return the problems whose alerts the rules raise if only these sidecars answer."""
    stories = [sidecars[node] for node in scraped or sidecars.stories.keys() - sidecars.stopped]
    best = max(map(sight, stories))
    found = (each for story in stories for each in story.series.values())
    return {" ".join(each.problem.key).strip() for each in found if each.weight.value > best}
