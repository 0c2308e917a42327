"""A small stand-in for mysql-connector-python, which is called as PyMySQL is."""
import sys

import pymysql as connector

sys.modules["mysql.connector"] = connector
