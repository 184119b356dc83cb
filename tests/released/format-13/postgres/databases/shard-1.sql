--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: lockstep; Type: SCHEMA; Schema: -; Owner: lockstep
--

CREATE SCHEMA lockstep;


ALTER SCHEMA lockstep OWNER TO lockstep;

--
-- Name: refuse_lower_fence(); Type: FUNCTION; Schema: lockstep; Owner: lockstep
--

CREATE FUNCTION lockstep.refuse_lower_fence() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    RAISE EXCEPTION 'lockstep: a fence never goes down (from % to %)', OLD.fence, NEW.fence;
END
$$;


ALTER FUNCTION lockstep.refuse_lower_fence() OWNER TO lockstep;

--
-- Name: lockstep_sync_public_users_mail_7075722d(); Type: FUNCTION; Schema: public; Owner: lockstep
--

CREATE FUNCTION public.lockstep_sync_public_users_mail_7075722d() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'public', 'pg_temp'
    AS $$
#variable_conflict use_column
DECLARE
  lockstep_initial text;
  lockstep_made text;
BEGIN
  lockstep_made := NEW."mail";
  IF TG_OP = 'INSERT' THEN
    IF NOT (ROW(NEW."email")::record OPERATOR(pg_catalog.*<>) ROW(lockstep_initial)::record) THEN
      NEW."email" := lockstep_made;
    ELSIF ROW(NEW."email")::record OPERATOR(pg_catalog.*<>) ROW(lockstep_made)::record THEN
      NEW."mail" := NEW."email";
    END IF;
  ELSIF ROW(NEW."email")::record OPERATOR(pg_catalog.*<>) ROW(OLD."email")::record THEN
    IF ROW(NEW."email")::record OPERATOR(pg_catalog.*<>) ROW(lockstep_made)::record THEN
      NEW."mail" := NEW."email";
    END IF;
  ELSIF ROW(NEW."mail")::record OPERATOR(pg_catalog.*<>) ROW(OLD."mail")::record OR (NEW."email" IS NULL AND NEW."mail" IS NOT NULL) THEN
    NEW."email" := lockstep_made;
  ELSIF NEW."mail" IS NULL AND NEW."email" IS NOT NULL AND (ROW(NEW."email")::record OPERATOR(pg_catalog.*<>) ROW(lockstep_made)::record) THEN
    NEW."mail" := NEW."email";
  END IF;
  RETURN NEW;
END $$;


ALTER FUNCTION public.lockstep_sync_public_users_mail_7075722d() OWNER TO lockstep;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: ledger; Type: TABLE; Schema: lockstep; Owner: lockstep
--

CREATE TABLE lockstep.ledger (
    version bigint NOT NULL,
    hash text NOT NULL,
    step_name text NOT NULL,
    state text NOT NULL,
    kind text NOT NULL,
    fence bigint NOT NULL,
    cursor text,
    rows_done bigint NOT NULL,
    rows_written bigint NOT NULL,
    batches bigint NOT NULL,
    updated_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT ledger_kind_check CHECK ((kind = ANY (ARRAY['forward'::text, 'revert'::text, 'accept'::text]))),
    CONSTRAINT ledger_state_check CHECK ((state = ANY (ARRAY['claimed'::text, 'executed'::text, 'reverted'::text, 'accepted'::text])))
);


ALTER TABLE lockstep.ledger OWNER TO lockstep;

--
-- Name: meta; Type: TABLE; Schema: lockstep; Owner: lockstep
--

CREATE TABLE lockstep.meta (
    one_row boolean NOT NULL,
    format integer NOT NULL,
    database_id text NOT NULL,
    cluster_id text NOT NULL,
    owner_node_id bigint,
    owner_name text NOT NULL,
    incarnation bigint DEFAULT 0 NOT NULL,
    CONSTRAINT meta_one_row_check CHECK (one_row)
);


ALTER TABLE lockstep.meta OWNER TO lockstep;

--
-- Name: users; Type: TABLE; Schema: public; Owner: shop_owner
--

CREATE TABLE public.users (
    id bigint NOT NULL,
    name text NOT NULL,
    mail text,
    handle character varying(40),
    email text
);


ALTER TABLE public.users OWNER TO shop_owner;

--
-- Name: names; Type: VIEW; Schema: public; Owner: lockstep
--

CREATE VIEW public.names AS
 SELECT a.id,
    b.name
   FROM (public.users a
     JOIN public.users b ON ((b.id = a.id)));


ALTER TABLE public.names OWNER TO lockstep;

--
-- Name: notes; Type: TABLE; Schema: public; Owner: lockstep
--

CREATE TABLE public.notes (
    id bigint NOT NULL,
    body text
);


ALTER TABLE public.notes OWNER TO lockstep;

--
-- Name: orders; Type: TABLE; Schema: public; Owner: lockstep
--

CREATE TABLE public.orders (
    id bigint NOT NULL,
    total integer NOT NULL,
    tax integer
);


ALTER TABLE public.orders OWNER TO lockstep;

--
-- Name: reports; Type: TABLE; Schema: public; Owner: shop_owner
--

CREATE TABLE public.reports (
    id bigint NOT NULL
);


ALTER TABLE public.reports OWNER TO shop_owner;

--
-- Data for Name: ledger; Type: TABLE DATA; Schema: lockstep; Owner: lockstep
--

INSERT INTO lockstep.ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, '2026-12-29 04:17:16.128145+00');
INSERT INTO lockstep.ledger VALUES (2, '773416454fb0e56b9b1afe27b620f1e26110452343f62c19d12c4a86ca521f7c', 'create public.orders', 'executed', 'forward', 19, NULL, 0, 0, 0, '2026-12-29 04:17:16.340168+00');
INSERT INTO lockstep.ledger VALUES (3, 'd453754159ce6c9d1a0287c54b6b3e18c9732a6d71324c65aeba7903952b888a', 'add public.users.handle', 'executed', 'forward', 22, NULL, 0, 0, 0, '2026-12-29 04:17:16.78186+00');
INSERT INTO lockstep.ledger VALUES (4, '1ec61cc604714cffca5f69078d339fd12bc14861a4414c67bf6d7a9d3a31ec88', 'write public.users.handle', 'executed', 'forward', 24, NULL, 0, 0, 0, '2026-12-29 04:17:16.910887+00');
INSERT INTO lockstep.ledger VALUES (5, 'f7213f5637fc596bbec3e1959257842f14c7eb7f75ddcf86183769ec377f20d2', 'fill public.users.handle', 'executed', 'forward', 26, '[]', 20, 20, 1, '2026-12-29 04:17:17.074314+00');
INSERT INTO lockstep.ledger VALUES (6, '045e00fddb2e0673ba5cf5d1d75d376838e3795dc14e0e266f732a2a6c476bca', 'view public.names', 'executed', 'forward', 29, NULL, 0, 0, 0, '2026-12-29 04:17:17.384026+00');
INSERT INTO lockstep.ledger VALUES (7, '03fa1f8a82176a54eab14014fa2cc78d9e08908d8930d984a5644586b4acaccd', 'add tax', 'executed', 'forward', 32, NULL, 0, 0, 0, '2026-12-29 04:17:17.694198+00');
INSERT INTO lockstep.ledger VALUES (8, 'e4d0600e576d95fc6f4c9ca727368df5402a01c8412707b01dfa463938440a13', 'fill tax', 'executed', 'forward', 34, '[]', 3, 3, 2, '2026-12-29 04:17:17.876999+00');
INSERT INTO lockstep.ledger VALUES (9, 'cf852f3b0b11b77b36826cddc8f96aa7633e148bc96354a1363f50da58e8e9a3', 'check tax', 'executed', 'forward', 36, NULL, 0, 0, 0, '2026-12-29 04:17:18.049411+00');
INSERT INTO lockstep.ledger VALUES (10, '6fc7067ba54d294372d7c58fc6f8b9b634222c0ea9a3b3abce246fd9956dac14', 'job recount', 'executed', 'forward', 39, NULL, 0, 0, 0, '2026-12-29 04:17:18.712022+00');
INSERT INTO lockstep.ledger VALUES (11, '661a0eb55c73d66c31ea37ae519372c86ec03f3cdd17d908aa842610a7a11c6a', 'undo job recount', 'executed', 'forward', 43, NULL, 0, 0, 0, '2026-12-29 04:17:19.187452+00');
INSERT INTO lockstep.ledger VALUES (12, '4ee744d24001e238ef4214f7dd958c605f54e3601db975db6905880ef9011b62', 'add public.users.fax', 'executed', 'forward', 46, NULL, 0, 0, 0, '2026-12-29 04:17:19.9718+00');
INSERT INTO lockstep.ledger VALUES (13, '5e2aeaa397da19c9d86a3cd05a709aae9a31815a0c6e488231c2b7d5a750e2d0', 'undo add public.users.fax', 'executed', 'forward', 49, NULL, 0, 0, 0, '2026-12-29 04:17:20.504132+00');
INSERT INTO lockstep.ledger VALUES (14, '32747671e7ce745062c0edd95d20f3951d9f35b11890c7678c8a4976c6427784', 'add a second user 1', 'reverted', 'revert', 57, NULL, 0, 0, 0, '2026-12-29 04:17:21.922871+00');
INSERT INTO lockstep.ledger VALUES (15, 'cdd039a6302fb3dbe1762f00669bd445b6469ae4433b22c841693565b8c4e570', 'add a second user 1', 'reverted', 'revert', 62, NULL, 0, 0, 0, '2026-12-29 04:17:22.644974+00');
INSERT INTO lockstep.ledger VALUES (16, 'ea2b21dae4009bc1ce5dd7773ad8e2ad920ce8d56b56812e04ba836cd1fe86f5', 'add public.users.email', 'executed', 'forward', 79, NULL, 0, 0, 0, '2026-12-29 04:17:27.599058+00');
INSERT INTO lockstep.ledger VALUES (17, 'ff6cba385accbf412d4c9ff023e1be461616f775b857961b2b083ba9d8c9139a', 'create public.notes', 'executed', 'forward', 82, NULL, 0, 0, 0, '2026-12-29 04:17:27.934637+00');
INSERT INTO lockstep.ledger VALUES (18, 'd568e0559f928dad4bcd65758988cab98ca104ac27f828990afbed2abf5f8631', 'fill public.users.email', 'executed', 'forward', 85, '[]', 20, 20, 1, '2026-12-29 04:17:28.339182+00');
INSERT INTO lockstep.ledger VALUES (19, '7c8626adcde206ad395e1144eccec886c8719fabf0ca76772cbdd400e3f0d06a', 'compare public.users.email', 'executed', 'forward', 88, NULL, 0, 0, 0, '2026-12-29 04:17:28.560635+00');


--
-- Data for Name: meta; Type: TABLE DATA; Schema: lockstep; Owner: lockstep
--

INSERT INTO lockstep.meta VALUES (true, 1, '48742a82-b492-4b2a-9619-b164ebfafd18', 'f41ed732-7890-4c40-a480-937c22a44671', 1, 'shard-1', 5);


--
-- Data for Name: notes; Type: TABLE DATA; Schema: public; Owner: lockstep
--



--
-- Data for Name: orders; Type: TABLE DATA; Schema: public; Owner: lockstep
--

INSERT INTO public.orders VALUES (1, 100, 10);
INSERT INTO public.orders VALUES (2, 200, 110);
INSERT INTO public.orders VALUES (3, 300, 210);


--
-- Data for Name: reports; Type: TABLE DATA; Schema: public; Owner: shop_owner
--



--
-- Data for Name: users; Type: TABLE DATA; Schema: public; Owner: shop_owner
--

INSERT INTO public.users VALUES (1, 'user 1', 'User1@Example.org', 'USER 1', 'User1@Example.org');
INSERT INTO public.users VALUES (2, 'user 2', 'User2@Example.org', 'USER 2', 'User2@Example.org');
INSERT INTO public.users VALUES (3, 'user 3', 'User3@Example.org', 'USER 3', 'User3@Example.org');
INSERT INTO public.users VALUES (4, 'user 4', 'User4@Example.org', 'USER 4', 'User4@Example.org');
INSERT INTO public.users VALUES (5, 'user 5', 'User5@Example.org', 'USER 5', 'User5@Example.org');
INSERT INTO public.users VALUES (6, 'user 6', 'User6@Example.org', 'USER 6', 'User6@Example.org');
INSERT INTO public.users VALUES (7, 'user 7', 'User7@Example.org', 'USER 7', 'User7@Example.org');
INSERT INTO public.users VALUES (8, 'user 8', 'User8@Example.org', 'USER 8', 'User8@Example.org');
INSERT INTO public.users VALUES (9, 'user 9', 'User9@Example.org', 'USER 9', 'User9@Example.org');
INSERT INTO public.users VALUES (10, 'user 10', 'User10@Example.org', 'USER 10', 'User10@Example.org');
INSERT INTO public.users VALUES (11, 'user 11', 'User11@Example.org', 'USER 11', 'User11@Example.org');
INSERT INTO public.users VALUES (12, 'user 12', 'User12@Example.org', 'USER 12', 'User12@Example.org');
INSERT INTO public.users VALUES (13, 'user 13', 'User13@Example.org', 'USER 13', 'User13@Example.org');
INSERT INTO public.users VALUES (14, 'user 14', 'User14@Example.org', 'USER 14', 'User14@Example.org');
INSERT INTO public.users VALUES (15, 'user 15', 'User15@Example.org', 'USER 15', 'User15@Example.org');
INSERT INTO public.users VALUES (16, 'user 16', 'User16@Example.org', 'USER 16', 'User16@Example.org');
INSERT INTO public.users VALUES (17, 'user 17', 'User17@Example.org', 'USER 17', 'User17@Example.org');
INSERT INTO public.users VALUES (18, 'user 18', 'User18@Example.org', 'USER 18', 'User18@Example.org');
INSERT INTO public.users VALUES (19, 'user 19', 'User19@Example.org', 'USER 19', 'User19@Example.org');
INSERT INTO public.users VALUES (20, 'user 20', 'User20@Example.org', 'USER 20', 'User20@Example.org');


--
-- Name: ledger ledger_pkey; Type: CONSTRAINT; Schema: lockstep; Owner: lockstep
--

ALTER TABLE ONLY lockstep.ledger
    ADD CONSTRAINT ledger_pkey PRIMARY KEY (version);


--
-- Name: meta meta_pkey; Type: CONSTRAINT; Schema: lockstep; Owner: lockstep
--

ALTER TABLE ONLY lockstep.meta
    ADD CONSTRAINT meta_pkey PRIMARY KEY (one_row);


--
-- Name: notes notes_pkey; Type: CONSTRAINT; Schema: public; Owner: lockstep
--

ALTER TABLE ONLY public.notes
    ADD CONSTRAINT notes_pkey PRIMARY KEY (id);


--
-- Name: orders orders_pkey; Type: CONSTRAINT; Schema: public; Owner: lockstep
--

ALTER TABLE ONLY public.orders
    ADD CONSTRAINT orders_pkey PRIMARY KEY (id);


--
-- Name: reports reports_pkey; Type: CONSTRAINT; Schema: public; Owner: shop_owner
--

ALTER TABLE ONLY public.reports
    ADD CONSTRAINT reports_pkey PRIMARY KEY (id);


--
-- Name: users users_pkey; Type: CONSTRAINT; Schema: public; Owner: shop_owner
--

ALTER TABLE ONLY public.users
    ADD CONSTRAINT users_pkey PRIMARY KEY (id);


--
-- Name: ledger_claimed; Type: INDEX; Schema: lockstep; Owner: lockstep
--

CREATE INDEX ledger_claimed ON lockstep.ledger USING btree (version) WHERE (state = 'claimed'::text);


--
-- Name: ledger_executed; Type: INDEX; Schema: lockstep; Owner: lockstep
--

CREATE INDEX ledger_executed ON lockstep.ledger USING btree (version) WHERE (state = 'executed'::text);


--
-- Name: ledger_fence; Type: INDEX; Schema: lockstep; Owner: lockstep
--

CREATE INDEX ledger_fence ON lockstep.ledger USING btree (fence);


--
-- Name: ledger fence_never_goes_down; Type: TRIGGER; Schema: lockstep; Owner: lockstep
--

CREATE TRIGGER fence_never_goes_down BEFORE UPDATE ON lockstep.ledger FOR EACH ROW WHEN ((new.fence < old.fence)) EXECUTE FUNCTION lockstep.refuse_lower_fence();


--
-- Name: users ~lockstep_sync_public_users_mail_7075722d; Type: TRIGGER; Schema: public; Owner: shop_owner
--

CREATE TRIGGER "~lockstep_sync_public_users_mail_7075722d" BEFORE INSERT OR UPDATE ON public.users FOR EACH ROW EXECUTE FUNCTION public.lockstep_sync_public_users_mail_7075722d();

ALTER TABLE public.users ENABLE ALWAYS TRIGGER "~lockstep_sync_public_users_mail_7075722d";


--
-- Name: SCHEMA public; Type: ACL; Schema: -; Owner: pg_database_owner
--

GRANT CREATE ON SCHEMA public TO shop_owner;


--
-- Name: TABLE ledger; Type: ACL; Schema: lockstep; Owner: lockstep
--

GRANT ALL ON TABLE lockstep.ledger TO shop_owner;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE lockstep.ledger TO shop_app;


--
-- Name: TABLE meta; Type: ACL; Schema: lockstep; Owner: lockstep
--

GRANT ALL ON TABLE lockstep.meta TO shop_owner;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE lockstep.meta TO shop_app;


--
-- Name: TABLE users; Type: ACL; Schema: public; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.users TO shop_app;


--
-- Name: TABLE names; Type: ACL; Schema: public; Owner: lockstep
--

GRANT ALL ON TABLE public.names TO shop_owner;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.names TO shop_app;


--
-- Name: TABLE notes; Type: ACL; Schema: public; Owner: lockstep
--

GRANT ALL ON TABLE public.notes TO shop_owner;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.notes TO shop_app;


--
-- Name: TABLE orders; Type: ACL; Schema: public; Owner: lockstep
--

GRANT ALL ON TABLE public.orders TO shop_owner;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.orders TO shop_app;


--
-- Name: TABLE reports; Type: ACL; Schema: public; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.reports TO shop_app;


--
-- Name: DEFAULT PRIVILEGES FOR SEQUENCES; Type: DEFAULT ACL; Schema: -; Owner: lockstep
--

ALTER DEFAULT PRIVILEGES FOR ROLE lockstep GRANT ALL ON SEQUENCES  TO shop_owner;
ALTER DEFAULT PRIVILEGES FOR ROLE lockstep GRANT USAGE ON SEQUENCES  TO shop_app;


--
-- Name: DEFAULT PRIVILEGES FOR SEQUENCES; Type: DEFAULT ACL; Schema: -; Owner: shop_owner
--

ALTER DEFAULT PRIVILEGES FOR ROLE shop_owner GRANT USAGE ON SEQUENCES  TO shop_app;


--
-- Name: DEFAULT PRIVILEGES FOR TABLES; Type: DEFAULT ACL; Schema: -; Owner: lockstep
--

ALTER DEFAULT PRIVILEGES FOR ROLE lockstep GRANT ALL ON TABLES  TO shop_owner;
ALTER DEFAULT PRIVILEGES FOR ROLE lockstep GRANT SELECT,INSERT,DELETE,UPDATE ON TABLES  TO shop_app;


--
-- Name: DEFAULT PRIVILEGES FOR TABLES; Type: DEFAULT ACL; Schema: -; Owner: shop_owner
--

ALTER DEFAULT PRIVILEGES FOR ROLE shop_owner GRANT SELECT,INSERT,DELETE,UPDATE ON TABLES  TO shop_app;


--
-- PostgreSQL database dump complete
--


