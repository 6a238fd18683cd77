-- The digests, password hashes and ciphers of pgcrypto.
\pset format unaligned
CREATE EXTENSION pgcrypto;
SELECT name, digest('cairn', name), hmac('cairn', 'key', name)
FROM unnest(ARRAY['md5', 'SHA1', 'sha224', 'sha256', 'sha384', 'sha512', 'sha3-256', 'ripemd160']) name;
SELECT digest('a', 'none');
SELECT crypt(password, salt)
FROM unnest(ARRAY['', 'secret', 'pässwörd', repeat('long', 20)]) password,
    unnest(ARRAY['Xy', '_J9..salt', '$1$saltsalt$', '$1$s', '$2a$04$abcdefghijklmnopqrstuv',
        '$2x$04$abcdefghijklmnopqrstuv']) salt;
SELECT name, length(gen_salt(name)), (SELECT crypt('a', h) = h AND crypt('b', h) <> h FROM crypt('a', gen_salt(name)) h)
FROM unnest(ARRAY['des', 'xdes', 'md5', 'bf']) name;
SELECT gen_salt('bf', 32);
SELECT gen_salt('xdes', 2);
SELECT gen_salt('none');
SELECT crypt('a', '');
SELECT crypt('a', '$2a$04$short');
SET statement_timeout = '20ms';
SELECT crypt('a', '$2a$31$abcdefghijklmnopqrstuv');
RESET statement_timeout;
SELECT name, c, decrypt(c, key, name), encrypt_iv('0123456789abcdef', key, 'iv', name)
FROM unnest(ARRAY['aes', 'AES-ecb', 'aes-cbc/pad:none', '3des']) name,
    unnest(ARRAY['k', 'a key of twenty bytes']::bytea[]) key, encrypt('0123456789abcdef', key, name) c
ORDER BY 1, 2;
SELECT encrypt('a', 'k', 'aes/pad:none');
SELECT encrypt('a', 'k', 'aes/x');
SELECT decrypt_iv('a', 'k', 'iv', 'aes');
SELECT length(gen_random_bytes(1024));
SELECT gen_random_bytes(1025);

-- OpenPGP
SELECT options, pgp_sym_decrypt(pgp_sym_encrypt(repeat(E'señal\n', 2000), 'key', options), 'key', options) =
    repeat(E'señal\n', 2000)
FROM unnest(ARRAY['', 'cipher-algo=aes256, compress-algo=1', 'cipher-algo=3des, disable-mdc=1, s2k-mode=0',
    'sess-key=1, s2k-cipher-algo=aes192, s2k-digest-algo=md5, s2k-count=1024', 'compress-algo=2, convert-crlf=1']) options;
SELECT pgp_sym_decrypt(pgp_sym_encrypt('a', 'key'), 'other');
SELECT pgp_sym_decrypt(pgp_sym_encrypt_bytea('a', 'key'), 'key');
SELECT pgp_sym_decrypt(set_byte(m, length(m) - 1, get_byte(m, length(m) - 1) # 1), 'key') FROM pgp_sym_encrypt('a', 'key') m;
SELECT pgp_sym_encrypt('a', 'key', 'colour=red');
SELECT pgp_key_id(pgp_sym_encrypt('a', 'key'));
SELECT a, dearmor(a), h.* FROM armor(repeat('x', 60)::bytea, '{Version}', '{"1: 2"}') a, pgp_armor_headers(a) h;
SELECT dearmor(replace(armor('abc'), 'YWJj', 'YWJk'));
