-- The digests, password hashes and ciphers of pgcrypto.
CREATE EXTENSION pgcrypto;
--> CREATE EXTENSION
SELECT name, digest('cairn', name), hmac('cairn', 'key', name)
FROM unnest(ARRAY['md5', 'SHA1', 'sha224', 'sha256', 'sha384', 'sha512', 'sha3-256', 'ripemd160']) name;
--> name | digest | hmac
--> md5 | \x87f29599d06dad63eb067d9f1f7fb775 | \x6f368fb518e1830acce79c822897ab4b
--> SHA1 | \xfd5fafed4f309227d0e4fdeea74fd0465d14721d | \x8a2053b6a0e0cbfffb78cfd9310ad314fc21bb15
--> sha224 | \xabd03286445baaf11210b54d19f8c02a9741970aa6a750e04695d396 | \x360f3c155f2787085fc5cb8f2199e3cb3445954ef80596138740cd68
--> sha256 | \x4a9909a9516d02fd4c729a45922398fb41c398c235423a5304085bc923a8db67 | \x4afe1c2a724550ae0b7dc3db935f6dc1bcb7266d2f20f4c35d3760dd2b2d4ced
--> sha384 | \x073d3a9b7e6ba8beb4753acd05012318f5fa184fada8d149c8de0535efc3392dfd67f4134e9f8ccc3230b37fab67f560 | \x284394259e10848315eb2930b59527d58ff0016fb80d640aab69e909b9cb434ac53a6a7c1c97058f67f65bed5926e6bd
--> sha512 | \xf7ff86ec57021b6e1682696f2e922c945e654242eb895303e5b0f07fa8f9cc8434417a04a4f468d0dd6c4b58d3da9aa0238291c86f53210cc22637267c06f412 | \x2cc1c3969cc8b97b5e89d042cd5ea4dcb08ae285f7e9d8d2d93203682a3d004b066591cad73100b5c16dcddd0dab2a6c25117438b56aa610b4f65aae7fe945c8
--> sha3-256 | \x93567b158e96009e076da9f544fe6ba25663896901232506056cbfe0424aad4b | \x917ac91b8dd29cb08d42c306ab3c86de9b107f0d5377c829a74985f042394876
--> ripemd160 | \xcb079173466972676baa6fcbf0481331397aa004 | \xd8c2375975b6e75ba749cc8c0346166ca226f712
SELECT digest('a', 'none');
--> ERROR 22023: Cannot use "none": No such hash algorithm
SELECT crypt(password, salt)
FROM unnest(ARRAY['', 'secret', 'pässwörd', repeat('long', 20)]) WITH ORDINALITY p(password, i),
    unnest(ARRAY['Xy', '_J9..salt', '$1$saltsalt$', '$1$s', '$2a$04$abcdefghijklmnopqrstuv',
        '$2x$04$abcdefghijklmnopqrstuv']) WITH ORDINALITY s(salt, k)
ORDER BY i, k;
--> crypt
--> Xy6BRO1hsVwb.
--> _J9..salt7oN3Rp4tKOo
--> $1$saltsalt$5Jhcit4zN9UlGiA0txPkO0
--> $1$s$iXWZU0LDEJ7Jjmms7KFsH0
--> $2a$04$abcdefghijklmnopqrstuubyCG3zY1GIXMyxfivm.ClDiInHzxjiq
--> $2x$04$abcdefghijklmnopqrstuubyCG3zY1GIXMyxfivm.ClDiInHzxjiq
--> Xy66mTkgaWMYA
--> _J9..saltLXKE4peqNCg
--> $1$saltsalt$9xy1btjgzLYfb7hivXtC//
--> $1$s$g6MVG540q1A9FJTwmPkOH0
--> $2a$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW
--> $2x$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW
--> XyyUbcPMmrN0E
--> _J9..saltsToGB/S4baI
--> $1$saltsalt$VReRfkQ8Hs1aayf/oxMkG/
--> $1$s$aJeBRARxoNgR7O1l6mXv3.
--> $2a$04$abcdefghijklmnopqrstuuyx2n0Zzopyr9QuYTMCfOJJOj526QVoC
--> $2x$04$abcdefghijklmnopqrstuusLa1VKyG1SwS4T/Tip3T/Cdo9gT8Ol.
--> Xyb09syZ6pJqQ
--> _J9..saltg43FO5T7eqQ
--> $1$saltsalt$e9zslINwWUckrRwEFrPA10
--> $1$s$/f93qVBwhgn6Ycd0N.sTG0
--> $2a$04$abcdefghijklmnopqrstuuS15WlU3eMoG5V.XB84y9DwE.wEx.Dr.
--> $2x$04$abcdefghijklmnopqrstuuS15WlU3eMoG5V.XB84y9DwE.wEx.Dr.
SELECT name, length(gen_salt(name)), (SELECT crypt('a', h) = h AND crypt('b', h) <> h FROM crypt('a', gen_salt(name)) h)
FROM unnest(ARRAY['des', 'xdes', 'md5', 'bf']) name;
--> name | length | ?column?
--> des | 2 | t
--> xdes | 9 | t
--> md5 | 11 | t
--> bf | 29 | t
SELECT gen_salt('bf', 32);
--> ERROR 22023: gen_salt: Incorrect number of rounds
SELECT gen_salt('xdes', 2);
--> ERROR 22023: gen_salt: Incorrect number of rounds
SELECT gen_salt('none');
--> ERROR 22023: gen_salt: Unknown salt algorithm
SELECT crypt('a', '');
--> ERROR 22023: invalid salt
SELECT crypt('a', '$2a$04$short');
--> ERROR 22023: invalid salt
BEGIN;
--> BEGIN
SET LOCAL statement_timeout = '20ms';
--> SET
SELECT crypt('a', '$2a$31$abcdefghijklmnopqrstuv');
--> ERROR 57014: canceling statement due to statement timeout
ROLLBACK;
--> ROLLBACK
SELECT name, c, decrypt(c, key, name), encrypt_iv('0123456789abcdef', key, 'iv', name)
FROM unnest(ARRAY['aes', 'AES-ecb', 'aes-cbc/pad:none', '3des']) name,
    unnest(ARRAY['k', 'a key of twenty bytes']::bytea[]) key, encrypt('0123456789abcdef', key, name) c
ORDER BY 1, 2;
--> name | c | decrypt | encrypt_iv
--> 3des | \x0bef10727e617cea47aab93830938c4e37cbdfe1eb2f2d9c | \x30313233343536373839616263646566 | \xce86134d9f30fbc95774c4f6d4e9f37df0ab4735694af30b
--> 3des | \x511cb5789d18cd49c7330d276b678579f3791cfd8d80a3d3 | \x30313233343536373839616263646566 | \x1f140b98b582064d30acd742eba8c52b5e1e43be693ef529
--> AES-ecb | \x096bb7481a62567c0481555a0d6e3ec0e1b97141f7457d87632b80f4bc01b711 | \x30313233343536373839616263646566 | \x096bb7481a62567c0481555a0d6e3ec0e1b97141f7457d87632b80f4bc01b711
--> AES-ecb | \xa5d6d1dcd070819751be31b47f041cc9932f1b1e9189536b938a6b67666d4031 | \x30313233343536373839616263646566 | \xa5d6d1dcd070819751be31b47f041cc9932f1b1e9189536b938a6b67666d4031
--> aes | \x096bb7481a62567c0481555a0d6e3ec0a0ab88d9a6218bfccdf4f24a228b8338 | \x30313233343536373839616263646566 | \x8c5f731d8d7e579ec2ad00008300f0151598f70f33891b6dbb0e7f325145d5f1
--> aes | \xa5d6d1dcd070819751be31b47f041cc978629a8f7e1644f803701ecf903644aa | \x30313233343536373839616263646566 | \x97140557aca2e9e8dac7b1eadc1e4beab8203c11964705d00b7f49d80d5c14ae
--> aes-cbc/pad:none | \x096bb7481a62567c0481555a0d6e3ec0 | \x30313233343536373839616263646566 | \x8c5f731d8d7e579ec2ad00008300f015
--> aes-cbc/pad:none | \xa5d6d1dcd070819751be31b47f041cc9 | \x30313233343536373839616263646566 | \x97140557aca2e9e8dac7b1eadc1e4bea
SELECT encrypt('a', 'k', 'aes/pad:none');
--> ERROR 39000: encrypt error: Encryption failed
SELECT encrypt('a', 'k', 'aes/x');
--> ERROR 22023: Cannot use "aes/x": Badly formatted type
SELECT decrypt_iv('a', 'k', 'iv', 'aes');
--> ERROR 39000: decrypt_iv error: Decryption failed
SELECT length(gen_random_bytes(1024));
--> length
--> 1024
SELECT gen_random_bytes(1025);
--> ERROR 39000: Length not in range

-- OpenPGP
SELECT options, pgp_sym_decrypt(pgp_sym_encrypt(repeat(E'señal\n', 2000), 'key', options), 'key', options) =
    repeat(E'señal\n', 2000)
FROM unnest(ARRAY['', 'cipher-algo=aes256, compress-algo=1', 'cipher-algo=3des, disable-mdc=1, s2k-mode=0',
    'sess-key=1, s2k-cipher-algo=aes192, s2k-digest-algo=md5, s2k-count=1024', 'compress-algo=2, convert-crlf=1']) options;
--> options | ?column?
--> "" | t
--> cipher-algo=aes256, compress-algo=1 | t
--> cipher-algo=3des, disable-mdc=1, s2k-mode=0 | t
--> sess-key=1, s2k-cipher-algo=aes192, s2k-digest-algo=md5, s2k-count=1024 | t
--> compress-algo=2, convert-crlf=1 | t
SELECT pgp_sym_decrypt(pgp_sym_encrypt('a', 'key'), 'other');
--> ERROR 39000: Wrong key or corrupt data
SELECT pgp_sym_decrypt(pgp_sym_encrypt_bytea('a', 'key'), 'key');
--> ERROR 39000: Not text data
SELECT pgp_sym_decrypt(set_byte(m, length(m) - 1, get_byte(m, length(m) - 1) # 1), 'key') FROM pgp_sym_encrypt('a', 'key') m;
--> ERROR 39000: Wrong key or corrupt data
SELECT pgp_sym_encrypt('a', 'key', 'colour=red');
--> ERROR 39000: Illegal argument to function
SELECT pgp_key_id(pgp_sym_encrypt('a', 'key'));
--> pgp_key_id
--> SYMKEY
SELECT a, dearmor(a), h.* FROM armor(repeat('x', 60)::bytea, '{Version}', '{"1: 2"}') a, pgp_armor_headers(a) h;
--> a | dearmor | key | value
--> -----BEGIN PGP MESSAGE-----
--> Version: 1: 2
-->
--> eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4
--> eHh4
--> =RL4t
--> -----END PGP MESSAGE-----
-->  | \x787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878787878 | Version | 1: 2
SELECT dearmor(replace(armor('abc'), 'YWJj', 'YWJk'));
--> ERROR 39000: Corrupt ascii-armor
