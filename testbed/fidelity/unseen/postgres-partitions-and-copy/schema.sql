SELECT 'CREATE DATABASE metrics' WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = 'metrics')\gexec
\connect metrics
CREATE TABLE readings (day date NOT NULL, value real) PARTITION BY RANGE (day);
CREATE TABLE readings_2025 PARTITION OF readings FOR VALUES FROM ('2025-01-01') TO ('2026-01-01');
COPY readings FROM stdin WITH (FORMAT csv);
2025-03-01,1.5
2025-03-02,2.5
\.
