CREATE TABLE orders (
  id serial PRIMARY KEY,
  customer_id integer NOT NULL REFERENCES customers (id),
  total numeric(10, 2)
);
CREATE TABLE customers (id serial PRIMARY KEY, name text NOT NULL);
