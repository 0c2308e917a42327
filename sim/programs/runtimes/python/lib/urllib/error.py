class URLError(OSError):
    def __str__(self):
        return "<urlopen error %s>" % self.args[0]


class HTTPError(URLError):
    @property
    def code(self):
        return self.args[0]

    def __str__(self):
        return "HTTP Error %d: %s" % self.args
