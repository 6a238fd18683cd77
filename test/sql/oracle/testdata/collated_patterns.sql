-- ILIKE, regular expressions and the variables of PL/pgSQL follow the collation.
CREATE COLLATION unicode_bytes (locale = 'C.utf8');
CREATE FUNCTION matches(s text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  copy text := s;
  other text := 'B';
BEGIN
  RETURN ROW(s ILIKE 'é%', s NOT ILIKE '%a', s ~* '^é', s !~* '[é]', s ~ '^\w+$', s ~ '\ma', s ~ '^[[:upper:]]',
    s ~ '[^\W]a', s SIMILAR TO '[[:alpha:]]+', regexp_replace(s, '\W', '-', 'g'), substring(s FROM '\w+'),
    regexp_count(s, 'é', 1, 'i'), (SELECT count(*) FROM regexp_matches(s, '\w', 'g')), s || 'éa' ~* '^(.*)\1$',
    upper(lower(copy)), lower(s), 'a' < other);
END $$;
SELECT matches('Éa' COLLATE "C");
SELECT matches('Éa' COLLATE unicode_bytes);
SELECT matches('Éa' COLLATE "en-x-icu");
SELECT 'I' ILIKE 'ı' COLLATE "tr-x-icu", 'I' ILIKE 'i' COLLATE "tr-x-icu", '٣' ~ '\d' COLLATE "en-x-icu",
  '٣' ~ '\d' COLLATE unicode_bytes, '+' ~ '[[:punct:]]' COLLATE "en-x-icu", '+' ~ '[[:punct:]]' COLLATE unicode_bytes;
CREATE TABLE words (plain text COLLATE "C", english text COLLATE "en-x-icu");
INSERT INTO words VALUES ('É', 'É');
SELECT plain ILIKE 'é', english ILIKE 'é', plain ILIKE ANY ('{é}'), plain ~ '\w', english ~ '\w',
  lower(plain), lower(plain COLLATE unicode_bytes) FROM words;
