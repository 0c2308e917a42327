CREATE TABLE accounts (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name text);
CREATE TABLE audit (at timestamptz DEFAULT now(), change jsonb);
CREATE FUNCTION audit_row() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO audit (change) VALUES (to_jsonb(NEW));
  RETURN NEW;
END;
$$;
CREATE TRIGGER audited AFTER INSERT ON accounts FOR EACH ROW EXECUTE FUNCTION audit_row();
INSERT INTO accounts (name) VALUES ('Ada'), ('Grace');
