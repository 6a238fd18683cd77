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
