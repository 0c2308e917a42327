import io
import sys


def format_exception(error):
    text = io.StringIO()
    sys.print_exception(error, text)
    frames = [line for line in text.getvalue().split("\n") if line.startswith('  File "')]
    frames = [line + "\n" for line in frames if '"/usr/lib/python/_' not in line and not line.endswith((" send", " call"))]
    last = type(error).__name__ + (": " + str(error) if str(error) else "")
    last = last.replace("ImportError: no module", "ModuleNotFoundError: No module").replace("isn't defined", "is not defined")
    last = last.replace("divide by zero", "division by zero").replace("invalid syntax for integer", "invalid literal for int()")
    return ["Traceback (most recent call last):\n"] + frames + [last + "\n"]


def print_exception(error):
    sys.stderr.writelines(format_exception(error))


def format_exc():
    return "(the traceback of the current exception is not simulated)\n"


def print_exc():
    sys.stderr.write(format_exc())
