-- ILIKE, regular expressions and the variables of PL/pgSQL follow the collation.
CREATE COLLATION unicode_bytes (locale = 'C.utf8');
--> CREATE COLLATION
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
--> CREATE FUNCTION
SELECT matches('Éa' COLLATE "C");
--> matches
--> (f,f,f,t,f,t,f,f,f,-a,a,0,1,f,ÉA,Éa,f)
SELECT matches('Éa' COLLATE unicode_bytes);
--> matches
--> (t,f,t,f,t,f,t,t,t,Éa,Éa,1,2,t,ÉA,éa,f)
SELECT matches('Éa' COLLATE "en-x-icu");
--> matches
--> (t,f,t,f,t,f,t,t,t,Éa,Éa,1,2,t,ÉA,éa,t)
SELECT 'I' ILIKE 'ı' COLLATE "tr-x-icu", 'I' ILIKE 'i' COLLATE "tr-x-icu", '٣' ~ '\d' COLLATE "en-x-icu",
  '٣' ~ '\d' COLLATE unicode_bytes, '+' ~ '[[:punct:]]' COLLATE "en-x-icu", '+' ~ '[[:punct:]]' COLLATE unicode_bytes;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | f | t | f | f | t
CREATE TABLE words (plain text COLLATE "C", english text COLLATE "en-x-icu");
--> CREATE TABLE
INSERT INTO words VALUES ('É', 'É');
--> INSERT 0 1
SELECT plain ILIKE 'é', english ILIKE 'é', plain ILIKE ANY ('{é}'), plain ~ '\w', english ~ '\w',
  lower(plain), lower(plain COLLATE unicode_bytes) FROM words;
--> ?column? | ?column? | ?column? | ?column? | ?column? | lower | lower
--> f | t | f | f | t | É | é
