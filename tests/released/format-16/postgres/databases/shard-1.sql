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

INSERT INTO lockstep.ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, '2026-12-30 08:55:19.452563+00');
INSERT INTO lockstep.ledger VALUES (2, '441218334f24865abc37c46f12b402b1904fbb88b97c4ed3a10ab4a0b49fbda6', 'create public.orders', 'executed', 'forward', 20, NULL, 0, 0, 0, '2026-12-30 08:55:19.967424+00');
INSERT INTO lockstep.ledger VALUES (3, '48477c59da5d3fb81d458883227c4f43a46b0be8f2619cd995bf248ef911bf25', 'add public.users.handle', 'executed', 'forward', 23, NULL, 0, 0, 0, '2026-12-30 08:55:20.453789+00');
INSERT INTO lockstep.ledger VALUES (4, 'de0534f0cf031cef43912f0aaa935607f920d47e6eb648a51c7b8db9a2c67ac4', 'write public.users.handle', 'executed', 'forward', 25, NULL, 0, 0, 0, '2026-12-30 08:55:20.604702+00');
INSERT INTO lockstep.ledger VALUES (5, '16c3199bb3b6f5eca64967c6412ee20018c618f322897b7cdb5a6933ba76e6da', 'fill public.users.handle', 'executed', 'forward', 27, '[]', 20, 20, 1, '2026-12-30 08:55:20.812565+00');
INSERT INTO lockstep.ledger VALUES (6, '97a4c8866c6455d6c96c70d9879d09cbd2e148f105a29708fe5b351f1567a80d', 'view public.names', 'executed', 'forward', 30, NULL, 0, 0, 0, '2026-12-30 08:55:20.965268+00');
INSERT INTO lockstep.ledger VALUES (7, '28ddfb2025451ce0d04ce5a60c3e2e2cbe50eb530ec4b8e29d8ce45243f7b755', 'add tax', 'executed', 'forward', 33, NULL, 0, 0, 0, '2026-12-30 08:55:21.223085+00');
INSERT INTO lockstep.ledger VALUES (8, '488e02f54010ac0408c2de1b9708dcc13e349338e5af44747756de3154293359', 'fill tax', 'executed', 'forward', 35, '[]', 3, 3, 2, '2026-12-30 08:55:21.44378+00');
INSERT INTO lockstep.ledger VALUES (9, '153d742a4c13b0e2e361f03ffee904781867f0ded7175b3aeee52ac44c253636', 'check tax', 'executed', 'forward', 37, NULL, 0, 0, 0, '2026-12-30 08:55:21.576561+00');
INSERT INTO lockstep.ledger VALUES (10, 'f1462d7172b11d23d22c7291fb5fae0655a66e65b2a435bc98c2653d4ed7634c', 'job recount', 'executed', 'forward', 40, NULL, 0, 0, 0, '2026-12-30 08:55:22.263016+00');
INSERT INTO lockstep.ledger VALUES (11, 'e31d2b182b9a8eda00462e34f86fb8fd38d9482108a6ab468d1360287b0aadda', 'undo job recount', 'executed', 'forward', 44, NULL, 0, 0, 0, '2026-12-30 08:55:22.61447+00');
INSERT INTO lockstep.ledger VALUES (12, 'c7c802ea48ef53a0dc5a8ec76e2d3254f99ce285f18a259dd89c7feb4d68f444', 'add public.users.fax', 'executed', 'forward', 47, NULL, 0, 0, 0, '2026-12-30 08:55:23.272941+00');
INSERT INTO lockstep.ledger VALUES (13, 'a94be230e6f59108d4cd51e3f45d57b05cc0f5b2f7fe19b3f8d4611d38a8beee', 'undo add public.users.fax', 'executed', 'forward', 50, NULL, 0, 0, 0, '2026-12-30 08:55:23.487199+00');
INSERT INTO lockstep.ledger VALUES (14, 'c28277b1225731c4e212d4d15c077122c9bda98a0947ef84acfe9d412463693b', 'add a second user 1', 'reverted', 'revert', 58, NULL, 0, 0, 0, '2026-12-30 08:55:24.649161+00');
INSERT INTO lockstep.ledger VALUES (15, '174a5e0d7c04f6df690828a023ddb1dc893ef07ed5c9eed5bb2f10972cc2a74d', 'add a second user 1', 'reverted', 'revert', 63, NULL, 0, 0, 0, '2026-12-30 08:55:25.230221+00');
INSERT INTO lockstep.ledger VALUES (16, '67f11d436711ae9928e90ae9548333aa127552ec4338c651e3feea32c9fc2b20', 'add public.users.email', 'executed', 'forward', 80, NULL, 0, 0, 0, '2026-12-30 08:55:28.251161+00');
INSERT INTO lockstep.ledger VALUES (17, '3e4219722c6d1b5004452a933e2c6e365813caba855ecfe2620f03c17a31aec0', 'create public.notes', 'executed', 'forward', 83, NULL, 0, 0, 0, '2026-12-30 08:55:28.393286+00');
INSERT INTO lockstep.ledger VALUES (18, 'b38281b20aa6596168a6641edb0ed8d4222408cd82d2806e2e9ba2a8a211c706', 'fill public.users.email', 'executed', 'forward', 86, '[]', 20, 20, 1, '2026-12-30 08:55:28.61224+00');
INSERT INTO lockstep.ledger VALUES (19, 'e80c50b5e6b8007729c380cb728245a2b95741652cf81cccdb9cd2d69847f58f', 'compare public.users.email', 'executed', 'forward', 89, NULL, 0, 0, 0, '2026-12-30 08:55:28.772466+00');


--
-- Data for Name: meta; Type: TABLE DATA; Schema: lockstep; Owner: lockstep
--

INSERT INTO lockstep.meta VALUES (true, 1, '3483617d-f706-43f5-b1ae-9993d52fee4d', '5c81bd5a-8d97-402b-914a-16a021da4c49', 1, 'shard-1', 4);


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


