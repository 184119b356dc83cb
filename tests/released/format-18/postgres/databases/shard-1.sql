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
-- Name: mood; Type: TYPE; Schema: public; Owner: shop_owner
--

CREATE TYPE public.mood AS ENUM (
    'good',
    'bad'
);


ALTER TYPE public.mood OWNER TO shop_owner;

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
-- Name: notes; Type: TABLE; Schema: public; Owner: shop_owner
--

CREATE TABLE public.notes (
    id bigint NOT NULL,
    body text
);


ALTER TABLE public.notes OWNER TO shop_owner;

--
-- Name: orders; Type: TABLE; Schema: public; Owner: shop_owner
--

CREATE TABLE public.orders (
    id bigint NOT NULL,
    total integer NOT NULL,
    tax integer
);


ALTER TABLE public.orders OWNER TO shop_owner;

--
-- Name: reports; Type: TABLE; Schema: public; Owner: shop_owner
--

CREATE TABLE public.reports (
    id bigint NOT NULL
);


ALTER TABLE public.reports OWNER TO shop_owner;

--
-- Name: visits; Type: TABLE; Schema: public; Owner: shop_owner
--

CREATE TABLE public.visits (
    id bigint NOT NULL
);


ALTER TABLE public.visits OWNER TO shop_owner;

--
-- Data for Name: ledger; Type: TABLE DATA; Schema: lockstep; Owner: lockstep
--

INSERT INTO lockstep.ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, '2027-01-04 14:22:29.965091+00');
INSERT INTO lockstep.ledger VALUES (2, '7f7f0851cba079af3e7e56da0948df2fdfc2b3544bb4f67a2b3ec44748ad0d96', 'create public.orders', 'executed', 'forward', 20, NULL, 0, 0, 0, '2027-01-04 14:22:30.192016+00');
INSERT INTO lockstep.ledger VALUES (3, '1e49e6ed7be17dcd374b2d287d06ce4ab5f8ae802e58116a0fc32cad795be54f', 'add public.users.handle', 'executed', 'forward', 23, NULL, 0, 0, 0, '2027-01-04 14:22:30.538395+00');
INSERT INTO lockstep.ledger VALUES (4, '01e65bd0392dbf9efd5085e927db54d3ffb242d6d9ebb9927404480343535a78', 'write public.users.handle', 'executed', 'forward', 25, NULL, 0, 0, 0, '2027-01-04 14:22:30.63819+00');
INSERT INTO lockstep.ledger VALUES (5, '1574c7ff3945b641c39487af76c543940246c7caaa45093732b7981da4c3fef2', 'fill public.users.handle', 'executed', 'forward', 27, '[]', 20, 20, 1, '2027-01-04 14:22:30.736206+00');
INSERT INTO lockstep.ledger VALUES (6, 'ae99c469a6c623237327b174aedfe8ff69661e88f065127d58ecccd31db88443', 'view public.names', 'executed', 'forward', 30, NULL, 0, 0, 0, '2027-01-04 14:22:30.838136+00');
INSERT INTO lockstep.ledger VALUES (7, 'a2fb8e981d03d86cc143ae303749a0a7a48c7e7cac6a041e0c951878c7863b5b', 'add tax', 'executed', 'forward', 33, NULL, 0, 0, 0, '2027-01-04 14:22:30.924426+00');
INSERT INTO lockstep.ledger VALUES (8, '4c33986ab0318e005744ae308eb223a14d3abd22e1bd4b1c58fb11a9ec259319', 'fill tax', 'executed', 'forward', 35, '[]', 3, 3, 2, '2027-01-04 14:22:31.005231+00');
INSERT INTO lockstep.ledger VALUES (9, '12dcb4bb511d4199016eeeb55b7ebe86abe1e3fe441078e008c28a3d4abb9b20', 'check tax', 'executed', 'forward', 37, NULL, 0, 0, 0, '2027-01-04 14:22:31.136908+00');
INSERT INTO lockstep.ledger VALUES (10, '4b30759980f479909170b786ed7502c9334925852a0a72a025562777a74a64e8', 'run visits as written', 'executed', 'forward', 41, NULL, 0, 0, 0, '2027-01-04 14:22:38.62904+00');
INSERT INTO lockstep.ledger VALUES (11, '2b693950cf6385ba9335551d953557c136b34ce5e438c0e6a0924cf087e8e453', 'add label ''bad'' to public.mood', 'executed', 'forward', 46, NULL, 0, 0, 0, '2027-01-04 14:22:38.951692+00');
INSERT INTO lockstep.ledger VALUES (12, 'f3cd842693514d708f113773ac4f0fe6a4bcfba8fd0c530f754d827b624429bf', 'keep add label ''bad'' to public.mood', 'executed', 'forward', 49, NULL, 0, 0, 0, '2027-01-04 14:22:39.123032+00');
INSERT INTO lockstep.ledger VALUES (13, '69c515489926625c7e629e9fa1d95f74ba5bb1a014cbd96a9f2eb15b746791fb', 'job recount', 'executed', 'forward', 52, NULL, 0, 0, 0, '2027-01-04 14:22:39.702508+00');
INSERT INTO lockstep.ledger VALUES (14, '93ef18d7fc3746b32cc9edc181591f171898369fcc18d4802e3537095f91d814', 'undo job recount', 'executed', 'forward', 56, NULL, 0, 0, 0, '2027-01-04 14:22:39.969177+00');
INSERT INTO lockstep.ledger VALUES (15, 'd54fe1466f9cc8091ab1d4063f788e1923bdc5191424cb9e3d5cbb16677e397a', 'add public.users.fax', 'executed', 'forward', 59, NULL, 0, 0, 0, '2027-01-04 14:22:40.476324+00');
INSERT INTO lockstep.ledger VALUES (16, '8773509d8bf0075209a94a633b02167ead9e7cb7359aa320f0ca0ca029060dd2', 'undo add public.users.fax', 'executed', 'forward', 62, NULL, 0, 0, 0, '2027-01-04 14:22:40.648633+00');
INSERT INTO lockstep.ledger VALUES (17, '2a17943a5b96a19a27525bfc3b26a8b68088bad26683e06ab921b9b0acf1c5c8', 'add a second user 1', 'reverted', 'revert', 70, NULL, 0, 0, 0, '2027-01-04 14:22:41.48933+00');
INSERT INTO lockstep.ledger VALUES (18, '14f00b1c89058b934760bc148a8aa7689ddb34bfce5b482f4bf5d9e6e3b8c7b3', 'add a second user 1', 'reverted', 'revert', 75, NULL, 0, 0, 0, '2027-01-04 14:22:41.98564+00');
INSERT INTO lockstep.ledger VALUES (19, '609fa28224f3507c8d49101c4af3ee99d439cd074ac7b35e67076b5044e5db84', 'add public.users.email', 'executed', 'forward', 92, NULL, 0, 0, 0, '2027-01-04 14:22:44.548286+00');
INSERT INTO lockstep.ledger VALUES (20, '4e015d8c124df55f570758c921f7a7585d070173008644e59c77fe398c24dbc9', 'create public.notes', 'executed', 'forward', 95, NULL, 0, 0, 0, '2027-01-04 14:22:44.728058+00');
INSERT INTO lockstep.ledger VALUES (21, 'cc9485b6edd90e23844857395f6e2466385fefa611c0c02c4bba9a11baa15cbb', 'fill public.users.email', 'executed', 'forward', 98, '[]', 20, 20, 1, '2027-01-04 14:22:44.960141+00');
INSERT INTO lockstep.ledger VALUES (22, 'bfcfc2aa046a9dcc324a2a6b834b88769ccfa2b0d66b7011bba6c4ac03881aaf', 'compare public.users.email', 'executed', 'forward', 101, NULL, 0, 0, 0, '2027-01-04 14:22:45.066445+00');


--
-- Data for Name: meta; Type: TABLE DATA; Schema: lockstep; Owner: lockstep
--

INSERT INTO lockstep.meta VALUES (true, 1, 'a64879e1-b7aa-477c-a7d9-8a3e4fe16646', 'fd465d20-10b9-4622-a5de-cc4fe65761bb', 1, 'shard-1', 4);


--
-- Data for Name: notes; Type: TABLE DATA; Schema: public; Owner: shop_owner
--



--
-- Data for Name: orders; Type: TABLE DATA; Schema: public; Owner: shop_owner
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
-- Data for Name: visits; Type: TABLE DATA; Schema: public; Owner: shop_owner
--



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
-- Name: notes notes_pkey; Type: CONSTRAINT; Schema: public; Owner: shop_owner
--

ALTER TABLE ONLY public.notes
    ADD CONSTRAINT notes_pkey PRIMARY KEY (id);


--
-- Name: orders orders_pkey; Type: CONSTRAINT; Schema: public; Owner: shop_owner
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
-- Name: visits visits_pkey; Type: CONSTRAINT; Schema: public; Owner: shop_owner
--

ALTER TABLE ONLY public.visits
    ADD CONSTRAINT visits_pkey PRIMARY KEY (id);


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
-- Name: meta lockstep_agent_only_16687; Type: TRIGGER; Schema: lockstep; Owner: lockstep
--

CREATE TRIGGER lockstep_agent_only_16687 BEFORE INSERT OR DELETE OR UPDATE OR TRUNCATE ON lockstep.meta FOR EACH STATEMENT WHEN (
        CASE
            WHEN has_table_privilege(('lockstep.meta'::regclass)::oid, 'TRUNCATE WITH GRANT OPTION'::text) THEN false
            WHEN (has_table_privilege(('lockstep.meta'::regclass)::oid, 'TRUNCATE'::text) AND (current_setting('session_replication_role'::text) = 'replica'::text)) THEN false
            ELSE (concat('permission denied: only the agent may write the tables of Lockstep, not ', CURRENT_USER))::boolean
        END) EXECUTE FUNCTION suppress_redundant_updates_trigger();

ALTER TABLE lockstep.meta ENABLE ALWAYS TRIGGER lockstep_agent_only_16687;


--
-- Name: ledger lockstep_agent_only_16696; Type: TRIGGER; Schema: lockstep; Owner: lockstep
--

CREATE TRIGGER lockstep_agent_only_16696 BEFORE INSERT OR DELETE OR UPDATE OR TRUNCATE ON lockstep.ledger FOR EACH STATEMENT WHEN (
        CASE
            WHEN has_table_privilege(('lockstep.ledger'::regclass)::oid, 'TRUNCATE WITH GRANT OPTION'::text) THEN false
            WHEN (has_table_privilege(('lockstep.ledger'::regclass)::oid, 'TRUNCATE'::text) AND (current_setting('session_replication_role'::text) = 'replica'::text)) THEN false
            ELSE (concat('permission denied: only the agent may write the tables of Lockstep, not ', CURRENT_USER))::boolean
        END) EXECUTE FUNCTION suppress_redundant_updates_trigger();

ALTER TABLE lockstep.ledger ENABLE ALWAYS TRIGGER lockstep_agent_only_16696;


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
-- Name: FUNCTION refuse_lower_fence(); Type: ACL; Schema: lockstep; Owner: lockstep
--

REVOKE ALL ON FUNCTION lockstep.refuse_lower_fence() FROM PUBLIC;


--
-- Name: TABLE ledger; Type: ACL; Schema: lockstep; Owner: lockstep
--

GRANT SELECT ON TABLE lockstep.ledger TO shop_owner;
GRANT SELECT ON TABLE lockstep.ledger TO shop_app;


--
-- Name: TABLE meta; Type: ACL; Schema: lockstep; Owner: lockstep
--

GRANT SELECT ON TABLE lockstep.meta TO shop_owner;
GRANT SELECT ON TABLE lockstep.meta TO shop_app;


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
-- Name: TABLE notes; Type: ACL; Schema: public; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.notes TO shop_app;


--
-- Name: TABLE orders; Type: ACL; Schema: public; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.orders TO shop_app;


--
-- Name: TABLE reports; Type: ACL; Schema: public; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.reports TO shop_app;


--
-- Name: TABLE visits; Type: ACL; Schema: public; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.visits TO shop_app;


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


