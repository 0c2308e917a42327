"""MicroPython's, which knows no local time: a container's is UTC."""
import time as _clock

from _boot import native

globals().update(native["datetime"].__dict__)
UTC = timezone.utc


def _from_timestamp(seconds, tz=None):
    moment = datetime(*_clock.gmtime(seconds)[:6], round(seconds % 1 * 1000) % 1000 * 1000)
    return moment.replace(tzinfo=UTC).astimezone(tz) if tz else moment


def _format(moment, pattern):
    fields = [getattr(moment, name, 0) for name in ("year", "month", "day", "hour", "minute", "second")]
    pattern = pattern.replace("%f", "%06d" % getattr(moment, "microsecond", 0))
    return _clock.strftime(pattern, _clock.gmtime(_clock.mktime(fields + [0, 0])))


datetime.fromtimestamp = datetime.utcfromtimestamp = staticmethod(_from_timestamp)
datetime.now = datetime.utcnow = datetime.today = staticmethod(lambda tz=None: _from_timestamp(_clock.time(), tz))
datetime.timestamp = lambda moment: (moment.replace(tzinfo=moment.tzinfo or UTC) - datetime.EPOCH).total_seconds()
datetime.strftime = date.strftime = _format
