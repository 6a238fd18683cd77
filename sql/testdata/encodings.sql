-- Conversions between encodings, and backslashes in ordinary strings.
CREATE FUNCTION decoded(b bytea, encoding name) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
    RETURN convert_from(b, encoding) || CASE WHEN convert_to(convert_from(b, encoding), encoding) <> b THEN '!' ELSE '' END;
EXCEPTION WHEN OTHERS THEN
    RETURN '?';
END $$;
--> CREATE FUNCTION
SELECT pg_encoding_to_char(e), string_agg(decoded(set_byte('x', 0, b), pg_encoding_to_char(e)), '' ORDER BY b)
FROM generate_series(8, 34) e, generate_series(128, 255) b WHERE e NOT IN (32, 34) GROUP BY e ORDER BY e;
--> pg_encoding_to_char | string_agg
--> LATIN1 | "\u0080\u0081\u0082\u0083\u0084\u0085\u0086\u0087\u0088\u0089\u008a\u008b\u008c\u008d\u008e\u008f\u0090\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0098\u0099\u009a\u009b\u009c\u009d\u009e\u009f\u00a0¡¢£¤¥¦§¨©ª«¬\u00ad®¯°±²³´µ¶·¸¹º»¼½¾¿ÀÁÂÃÄÅÆÇÈÉÊËÌÍÎÏÐÑÒÓÔÕÖ×ØÙÚÛÜÝÞßàáâãäåæçèéêëìíîïðñòóôõö÷øùúûüýþÿ"
--> LATIN2 | "\u0080\u0081\u0082\u0083\u0084\u0085\u0086\u0087\u0088\u0089\u008a\u008b\u008c\u008d\u008e\u008f\u0090\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0098\u0099\u009a\u009b\u009c\u009d\u009e\u009f\u00a0Ą˘Ł¤ĽŚ§¨ŠŞŤŹ\u00adŽŻ°ą˛ł´ľśˇ¸šşťź˝žżŔÁÂĂÄĹĆÇČÉĘËĚÍÎĎĐŃŇÓÔŐÖ×ŘŮÚŰÜÝŢßŕáâăäĺćçčéęëěíîďđńňóôőö÷řůúűüýţ˙"
--> LATIN3 | "\u0080\u0081\u0082\u0083\u0084\u0085\u0086\u0087\u0088\u0089\u008a\u008b\u008c\u008d\u008e\u008f\u0090\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0098\u0099\u009a\u009b\u009c\u009d\u009e\u009f\u00a0Ħ˘£¤?Ĥ§¨İŞĞĴ\u00ad?Ż°ħ²³´µĥ·¸ışğĵ½?żÀÁÂ?ÄĊĈÇÈÉÊËÌÍÎÏ?ÑÒÓÔĠÖ×ĜÙÚÛÜŬŜßàáâ?äċĉçèéêëìíîï?ñòóôġö÷ĝùúûüŭŝ˙"
--> LATIN4 | "\u0080\u0081\u0082\u0083\u0084\u0085\u0086\u0087\u0088\u0089\u008a\u008b\u008c\u008d\u008e\u008f\u0090\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0098\u0099\u009a\u009b\u009c\u009d\u009e\u009f\u00a0ĄĸŖ¤ĨĻ§¨ŠĒĢŦ\u00adŽ¯°ą˛ŗ´ĩļˇ¸šēģŧŊžŋĀÁÂÃÄÅÆĮČÉĘËĖÍÎĪĐŅŌĶÔÕÖ×ØŲÚÛÜŨŪßāáâãäåæįčéęëėíîīđņōķôõö÷øųúûüũū˙"
--> LATIN5 | "\u0080\u0081\u0082\u0083\u0084\u0085\u0086\u0087\u0088\u0089\u008a\u008b\u008c\u008d\u008e\u008f\u0090\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0098\u0099\u009a\u009b\u009c\u009d\u009e\u009f\u00a0¡¢£¤¥¦§¨©ª«¬\u00ad®¯°±²³´µ¶·¸¹º»¼½¾¿ÀÁÂÃÄÅÆÇÈÉÊËÌÍÎÏĞÑÒÓÔÕÖ×ØÙÚÛÜİŞßàáâãäåæçèéêëìíîïğñòóôõö÷øùúûüışÿ"
--> LATIN6 | "\u0080\u0081\u0082\u0083\u0084\u0085\u0086\u0087\u0088\u0089\u008a\u008b\u008c\u008d\u008e\u008f\u0090\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0098\u0099\u009a\u009b\u009c\u009d\u009e\u009f\u00a0ĄĒĢĪĨĶ§ĻĐŠŦŽ\u00adŪŊ°ąēģīĩķ·ļđšŧž―ūŋĀÁÂÃÄÅÆĮČÉĘËĖÍÎÏÐŅŌÓÔÕÖŨØŲÚÛÜÝÞßāáâãäåæįčéęëėíîïðņōóôõöũøųúûüýþĸ"
--> LATIN7 | "\u0080\u0081\u0082\u0083\u0084\u0085\u0086\u0087\u0088\u0089\u008a\u008b\u008c\u008d\u008e\u008f\u0090\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0098\u0099\u009a\u009b\u009c\u009d\u009e\u009f\u00a0”¢£¤„¦§Ø©Ŗ«¬\u00ad®Æ°±²³“µ¶·ø¹ŗ»¼½¾æĄĮĀĆÄÅĘĒČÉŹĖĢĶĪĻŠŃŅÓŌÕÖ×ŲŁŚŪÜŻŽßąįāćäåęēčéźėģķīļšńņóōõö÷ųłśūüżž’"
--> LATIN8 | "\u0080\u0081\u0082\u0083\u0084\u0085\u0086\u0087\u0088\u0089\u008a\u008b\u008c\u008d\u008e\u008f\u0090\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0098\u0099\u009a\u009b\u009c\u009d\u009e\u009f\u00a0Ḃḃ£ĊċḊ§Ẁ©ẂḋỲ\u00ad®ŸḞḟĠġṀṁ¶ṖẁṗẃṠỳẄẅṡÀÁÂÃÄÅÆÇÈÉÊËÌÍÎÏŴÑÒÓÔÕÖṪØÙÚÛÜÝŶßàáâãäåæçèéêëìíîïŵñòóôõöṫøùúûüýŷÿ"
--> LATIN9 | "\u0080\u0081\u0082\u0083\u0084\u0085\u0086\u0087\u0088\u0089\u008a\u008b\u008c\u008d\u008e\u008f\u0090\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0098\u0099\u009a\u009b\u009c\u009d\u009e\u009f\u00a0¡¢£€¥Š§š©ª«¬\u00ad®¯°±²³Žµ¶·ž¹º»ŒœŸ¿ÀÁÂÃÄÅÆÇÈÉÊËÌÍÎÏÐÑÒÓÔÕÖ×ØÙÚÛÜÝÞßàáâãäåæçèéêëìíîïðñòóôõö÷øùúûüýþÿ"
--> LATIN10 | "\u0080\u0081\u0082\u0083\u0084\u0085\u0086\u0087\u0088\u0089\u008a\u008b\u008c\u008d\u008e\u008f\u0090\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0098\u0099\u009a\u009b\u009c\u009d\u009e\u009f\u00a0ĄąŁ€„Š§š©Ș«Ź\u00adźŻ°±ČłŽ”¶·žčș»ŒœŸżÀÁÂĂÄĆÆÇÈÉÊËÌÍÎÏĐŃÒÓÔŐÖŚŰÙÚÛÜĘȚßàáâăäćæçèéêëìíîïđńòóôőöśűùúûüęțÿ"
--> WIN1256 | "€پ‚ƒ„…†‡ˆ‰ٹ‹Œچژڈگ‘’“”•–—ک™ڑ›œ\u200c\u200dں\u00a0،¢£¤¥¦§¨©ھ«¬\u00ad®¯°±²³´µ¶·¸¹؛»¼½¾؟ہءآأؤإئابةتثجحخدذرزسشصض×طظعغـفقكàلâمنهوçèéêëىيîïًٌٍَôُِ÷ّùْûü\u200e\u200fے"
--> WIN1258 | "€?‚ƒ„…†‡ˆ‰?‹Œ????‘’“”•–—˜™?›œ??Ÿ\u00a0¡¢£¤¥¦§¨©ª«¬\u00ad®¯°±²³´µ¶·¸¹º»¼½¾¿ÀÁÂĂÄÅÆÇÈÉÊË̀ÍÎÏĐÑ̉ÓÔƠÖ×ØÙÚÛÜỮßàáâăäåæçèéêë́íîïđṇ̃óôơö÷øùúûüư₫ÿ"
--> WIN866 | "АБВГДЕЖЗИЙКЛМНОПРСТУФХЦЧШЩЪЫЬЭЮЯабвгдежзийклмноп░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀рстуфхцчшщъыьэюяЁёЄєЇїЎў°∙·√№¤■\u00a0"
--> WIN874 | "€????…???????????‘’“”•–—????????\u00a0กขฃคฅฆงจฉชซฌญฎฏฐฑฒณดตถทธนบปผฝพฟภมยรฤลฦวศษสหฬอฮฯะัาำิีึืฺุู????฿เแโใไๅๆ็่้๊๋์ํ๎๏๐๑๒๓๔๕๖๗๘๙๚๛????"
--> KOI8R | "─│┌┐└┘├┤┬┴┼▀▄█▌▐░▒▓⌠■∙√≈≤≥\u00a0⌡°²·÷═║╒ё╓╔╕╖╗╘╙╚╛╜╝╞╟╠╡Ё╢╣╤╥╦╧╨╩╪╫╬©юабцдефгхийклмнопярстужвьызшэщчъЮАБЦДЕФГХИЙКЛМНОПЯРСТУЖВЬЫЗШЭЩЧЪ"
--> WIN1251 | "ЂЃ‚ѓ„…†‡€‰Љ‹ЊЌЋЏђ‘’“”•–—?™љ›њќћџ\u00a0ЎўЈ¤Ґ¦§Ё©Є«¬\u00ad®Ї°±Ііґµ¶·ё№є»јЅѕїАБВГДЕЖЗИЙКЛМНОПРСТУФХЦЧШЩЪЫЬЭЮЯабвгдежзийклмнопрстуфхцчшщъыьэюя"
--> WIN1252 | "€?‚ƒ„…†‡ˆ‰Š‹Œ?Ž??‘’“”•–—˜™š›œ?žŸ\u00a0¡¢£¤¥¦§¨©ª«¬\u00ad®¯°±²³´µ¶·¸¹º»¼½¾¿ÀÁÂÃÄÅÆÇÈÉÊËÌÍÎÏÐÑÒÓÔÕÖ×ØÙÚÛÜÝÞßàáâãäåæçèéêëìíîïðñòóôõö÷øùúûüýþÿ"
--> ISO_8859_5 | "\u0080\u0081\u0082\u0083\u0084\u0085\u0086\u0087\u0088\u0089\u008a\u008b\u008c\u008d\u008e\u008f\u0090\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0098\u0099\u009a\u009b\u009c\u009d\u009e\u009f\u00a0ЁЂЃЄЅІЇЈЉЊЋЌ\u00adЎЏАБВГДЕЖЗИЙКЛМНОПРСТУФХЦЧШЩЪЫЬЭЮЯабвгдежзийклмнопрстуфхцчшщъыьэюя№ёђѓєѕіїјљњћќ§ўџ"
--> ISO_8859_6 | "\u0080\u0081\u0082\u0083\u0084\u0085\u0086\u0087\u0088\u0089\u008a\u008b\u008c\u008d\u008e\u008f\u0090\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0098\u0099\u009a\u009b\u009c\u009d\u009e\u009f\u00a0???¤???????،\u00ad?????????????؛???؟?ءآأؤإئابةتثجحخدذرزسشصضطظعغ?????ـفقكلمنهوىيًٌٍَُِّْ?????????????"
--> ISO_8859_7 | "\u0080\u0081\u0082\u0083\u0084\u0085\u0086\u0087\u0088\u0089\u008a\u008b\u008c\u008d\u008e\u008f\u0090\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0098\u0099\u009a\u009b\u009c\u009d\u009e\u009f\u00a0‘’£€₯¦§¨©ͺ«¬\u00ad?―°±²³΄΅Ά·ΈΉΊ»Ό½ΎΏΐΑΒΓΔΕΖΗΘΙΚΛΜΝΞΟΠΡ?ΣΤΥΦΧΨΩΪΫάέήίΰαβγδεζηθικλμνξοπρςστυφχψωϊϋόύώ?"
--> ISO_8859_8 | "\u0080\u0081\u0082\u0083\u0084\u0085\u0086\u0087\u0088\u0089\u008a\u008b\u008c\u008d\u008e\u008f\u0090\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0098\u0099\u009a\u009b\u009c\u009d\u009e\u009f\u00a0?¢£¤¥¦§¨©×«¬\u00ad®¯°±²³´µ¶·¸¹÷»¼½¾????????????????????????????????‗אבגדהוזחטיךכלםמןנסעףפץצקרשת??\u200e\u200f?"
--> WIN1250 | "€?‚?„…†‡?‰Š‹ŚŤŽŹ?‘’“”•–—?™š›śťžź\u00a0ˇ˘Ł¤Ą¦§¨©Ş«¬\u00ad®Ż°±˛ł´µ¶·¸ąş»Ľ˝ľżŔÁÂĂÄĹĆÇČÉĘËĚÍÎĎĐŃŇÓÔŐÖ×ŘŮÚŰÜÝŢßŕáâăäĺćçčéęëěíîďđńňóôőö÷řůúűüýţ˙"
--> WIN1253 | "€?‚ƒ„…†‡?‰?‹?????‘’“”•–—?™?›????\u00a0΅Ά£¤¥¦§¨©?«¬\u00ad®―°±²³΄µ¶·ΈΉΊ»Ό½ΎΏΐΑΒΓΔΕΖΗΘΙΚΛΜΝΞΟΠΡ?ΣΤΥΦΧΨΩΪΫάέήίΰαβγδεζηθικλμνξοπρςστυφχψωϊϋόύώ?"
--> WIN1254 | "€?‚ƒ„…†‡ˆ‰Š‹Œ????‘’“”•–—˜™š›œ??Ÿ\u00a0¡¢£¤¥¦§¨©ª«¬\u00ad®¯°±²³´µ¶·¸¹º»¼½¾¿ÀÁÂÃÄÅÆÇÈÉÊËÌÍÎÏĞÑÒÓÔÕÖ×ØÙÚÛÜİŞßàáâãäåæçèéêëìíîïğñòóôõö÷øùúûüışÿ"
--> WIN1257 | "€?‚?„…†‡?‰?‹?¨ˇ¸?‘’“”•–—?™?›?¯˛?\u00a0?¢£¤?¦§Ø©Ŗ«¬\u00ad®Æ°±²³´µ¶·ø¹ŗ»¼½¾æĄĮĀĆÄÅĘĒČÉŹĖĢĶĪĻŠŃŅÓŌÕÖ×ŲŁŚŪÜŻŽßąįāćäåęēčéźėģķīļšńņóōõö÷ųłśūüżž˙"
SELECT e, convert_to('日本 a', e), convert_from(convert_to('日本 a', e), e)
FROM unnest('{EUC_JP,SJIS,EUC_CN,GBK,GB18030,BIG5,EUC_KR,UHC}'::name[]) e;
--> e | convert_to | convert_from
--> EUC_JP | \xc6fccbdc2061 | 日本 a
--> SJIS | \x93fa967b2061 | 日本 a
--> EUC_CN | \xc8d5b1be2061 | 日本 a
--> GBK | \xc8d5b1be2061 | 日本 a
--> GB18030 | \xc8d5b1be2061 | 日本 a
--> BIG5 | \xa4e9a5bb2061 | 日本 a
--> EUC_KR | \xeceddce22061 | 日本 a
--> UHC | \xeceddce22061 | 日本 a
SELECT convert_to('😀', 'GB18030'), convert_from('\x8fb0a1', 'EUC_JP'), convert_from('\xb1', 'Shift_JIS');
--> convert_to | convert_from | convert_from
--> \x9439fc36 | 丂 | ｱ
SELECT convert_from('\xa4', 'EUC_JP');
--> ERROR 22021: invalid byte sequence for encoding "EUC_JP": 0xa4
SELECT convert_from('\x8127', 'SJIS');
--> ERROR 22021: invalid byte sequence for encoding "SJIS": 0x81 0x27
SELECT convert_to('€', 'LATIN1');
--> ERROR 22P05: character with byte sequence 0xe2 0x82 0xac in encoding "UTF8" has no equivalent in encoding "LATIN1"
SELECT pg_char_to_encoding('windows-1252'), pg_char_to_encoding('nothing'), pg_encoding_max_length(1);
--> pg_char_to_encoding | pg_char_to_encoding | pg_encoding_max_length
--> 24 | -1 | 3
SET client_encoding = 'nothing';
--> ERROR 22023: invalid value for parameter "client_encoding": "nothing"
SET client_encoding = 'latin-1';
--> SET
SELECT length('é'), chr(233), pg_client_encoding();
--> length | chr | pg_client_encoding
--> 2 | "\xe9" | LATIN1
SELECT chr(8364);
--> ERROR 22P05: character with byte sequence 0xe2 0x82 0xac in encoding "UTF8" has no equivalent in encoding "LATIN1"
SET client_encoding = 'SQL_ASCII';
--> SET
SELECT length('é');
--> length
--> 1
RESET client_encoding;
--> RESET

SET standard_conforming_strings = off;
--> SET
SET escape_string_warning = off;
--> SET
SELECT 'a\tb', 'c\\d', text'x\x41', E'\\', $$a\b$$, n'\x42', 1 AS "a\";
--> ?column? | ?column? | text | ?column? | ?column? | bpchar | a\
--> "a\tb" | c\d | xA | \ | a\b | B | 1
SELECT U&'\0041';
--> ERROR 0A000 at 8: unsafe use of string constant with Unicode escapes
--> DETAIL: String constants with Unicode escapes cannot be used when "standard_conforming_strings" is off.
CREATE TABLE paths ("a\" text DEFAULT 'c:\\new' CHECK ("a\" <> '\'\\')) PARTITION BY LIST ("a\");
CREATE TABLE new_paths PARTITION OF paths FOR VALUES IN ('c:\\new');
CREATE INDEX ON paths (replace("a\", '\\', '/'));
CREATE VIEW separator AS SELECT '\\'::text AS s;
\d new_paths
--> CREATE TABLE
--> CREATE TABLE
--> CREATE INDEX
--> CREATE VIEW
-->                 Table "public.new_paths"
-->  Column | Type | Collation | Nullable |     Default
--> --------+------+-----------+----------+-----------------
-->  a\     | text |           |          | 'c:\\new'::text
--> Partition of: paths FOR VALUES IN ('c:\\new')
--> Indexes:
-->     "new_paths_replace_idx" btree (replace("a\", '\\'::text, '/'::text))
--> Check constraints:
-->     "paths_a\_check" CHECK ("a\" <> '''\\'::text)
\sv separator
--> CREATE OR REPLACE VIEW public.separator AS
-->  SELECT '\\'::text AS s
DO $$ BEGIN RAISE NOTICE 'it\'s %', length('a\nb'); END $$;
--> NOTICE: it's 3
--> DO
DO $$ DECLARE t text; BEGIN EXECUTE $q$SELECT 'a\'b'$q$ INTO t; RAISE NOTICE '%', t; END $$;
--> NOTICE: a'b
--> DO
CREATE FUNCTION in_sql(t text = '\\') RETURNS text LANGUAGE sql SET standard_conforming_strings = false
    AS $$ SELECT '\x41\'' || t $$;
--> CREATE FUNCTION
CREATE FUNCTION in_plpgsql() RETURNS text LANGUAGE plpgsql SET standard_conforming_strings = off
    AS $$ BEGIN RETURN '\x41\''; END $$;
--> CREATE FUNCTION
\sf in_plpgsql
--> CREATE OR REPLACE FUNCTION public.in_plpgsql()
-->  RETURNS text
-->  LANGUAGE plpgsql
-->  SET standard_conforming_strings TO 'off'
--> AS $function$ BEGIN RETURN '\x41\''; END $function$
SELECT pg_get_function_arguments('in_sql'::regproc);
--> pg_get_function_arguments
--> t text DEFAULT '\\'::text
SHOW standard_conforming_strings;
--> standard_conforming_strings
--> off
--> SHOW
RESET standard_conforming_strings;
--> RESET
SELECT 'a\tb';
--> ?column?
--> a\tb
SELECT in_sql(), in_plpgsql();
--> in_sql | in_plpgsql
--> A'\ | A'
