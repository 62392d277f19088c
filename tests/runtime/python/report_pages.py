"""Inspects the HTML pages and SVG figures of reports."""

from xml.etree import ElementTree


def elements(markup, name):
    return ElementTree.fromstring(markup).findall(f".//{{*}}{name}")


def texts(markup, name="text"):
    return [element.text for element in elements(markup, name)]


def check_self_contained(page):
    """Checks that a page is well-formed XML, and has no scripts and no external references."""
    everything = elements(page, "*")
    active = {"script", "link", "iframe", "object", "img", "image", "embed", "form", "base"}
    assert not active & {element.tag.partition("}")[2] for element in everything}
    attributes = [
        (key.rpartition("}")[2], value) for element in everything for key, value in element.items()
    ]
    assert not [key for key, _ in attributes if key.startswith("on")]
    ids = [f"#{value}" for key, value in attributes if key == "id"]
    assert len(ids) == len(set(ids))
    references = {value for key, value in attributes if key in ("href", "src", "data", "action")}
    references |= {rest.partition(")")[0] for rest in page.split("url(")[1:]}
    assert references <= set(ids)
    assert "@import" not in page
    assert "javascript:" not in page
