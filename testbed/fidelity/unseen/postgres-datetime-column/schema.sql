CREATE TABLE posts (
  id serial PRIMARY KEY,
  title varchar(200) NOT NULL,
  created_at datetime DEFAULT CURRENT_TIMESTAMP
);
