-- Database: LOCALE_PROVIDER icu ICU_LOCALE 'tr'
SELECT string_agg(w, ' ' ORDER BY w) FROM unnest('{i,ı,I,İ,h,j,ç,cz,d,_z}'::text[]) w;
--> string_agg
--> _z cz ç d h ı I i İ j
SELECT upper('iıß'), lower('Iİ'), 'I' ILIKE 'ı';
--> upper | lower | ?column?
--> İISS | ıi | t
SELECT string_agg(w, ' ' ORDER BY w COLLATE "da-x-icu") FROM unnest('{a,A,å,z,aa}'::text[]) w;
--> string_agg
--> A a z å aa
SELECT upper('éß' COLLATE pg_c_utf8), 'a' < 'B' COLLATE pg_c_utf8, 'a' < 'B' COLLATE unicode, upper('é' COLLATE ucs_basic);
--> upper | ?column? | ?column? | upper
--> Éß | f | t | é
CREATE COLLATION shifted (PROVIDER = icu, LOCALE = 'und-u-ka-shifted-kf-upper');
--> CREATE COLLATION
SELECT string_agg(w, ' ' ORDER BY w COLLATE shifted) FROM unnest('{ab,Ab,a-c,ad}'::text[]) w;
--> string_agg
--> Ab ab a-c ad
CREATE EXTENSION citext;
--> CREATE EXTENSION
SELECT 'I'::citext = 'i', 'ISI'::citext = 'ısı', count(DISTINCT w) FROM unnest('{I,ı}'::citext[]) w;
--> ?column? | ?column? | count
--> f | t | 1
