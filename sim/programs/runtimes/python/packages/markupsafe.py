"""A small stand-in for the package MarkupSafe."""


class Markup:
    def __init__(self, text):
        self.text = str(text)

    def __str__(self):
        return self.text


def escape(value):
    text = str(value)
    if not isinstance(value, Markup):
        for pair in (("&", "&amp;"), ("<", "&lt;"), (">", "&gt;"), ('"', "&#34;"), ("'", "&#39;")):
            text = text.replace(*pair)
    return Markup(text)
