"""A small stand-in for python-dotenv."""
import os


def dotenv_values(dotenv_path=".env"):
    values = {}
    for line in open(dotenv_path) if os.path.isfile(dotenv_path) else []:
        name, sign, value = [part.strip() for part in line.removeprefix("export ").partition("=")]
        if sign and not name.startswith("#"):
            is_quoted = value[:1] in ("'", '"')
            values[name] = value[1:].rpartition(value[0])[0] if is_quoted else value.split(" #")[0].strip()
    return values


def load_dotenv(dotenv_path=None, override=False):
    values = dotenv_values(dotenv_path or ".env")
    os.environ.update({name: value for name, value in values.items() if override or name not in os.environ})
    return bool(values)
