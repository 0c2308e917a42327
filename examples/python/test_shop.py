import subprocess
import unittest
import urllib.request


def drydock(*args):
    return subprocess.check_output(["drydock", *args], text=True).strip()


class Shop(unittest.TestCase):
    def test_it_survives_a_crash(self):
        drydock("deploy")
        url = "http://" + drydock("compose", "port", "web", "80")

        drydock("machine", "crash", "manager1")
        drydock("stack", "wait", "shop")
        with urllib.request.urlopen(url, timeout=30) as response:
            self.assertEqual(response.read(), b"hello\n")
