#!/bin/sh
set -e
psql -h localhost -U postgres -c 'CREATE DATABASE reports'
