"""Generates the reference pages in docs/ and the OpenAPI document (``make generate``)."""
