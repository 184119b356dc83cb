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
-- Name: lockstep_kept_58_users_fax_ecda77ac; Type: TABLE; Schema: lockstep; Owner: lockstep
--

CREATE TABLE lockstep.lockstep_kept_58_users_fax_ecda77ac (
    lockstep_row bigint NOT NULL,
    lockstep_cause character varying(32),
    id bigint,
    fax text
);


ALTER TABLE lockstep.lockstep_kept_58_users_fax_ecda77ac OWNER TO lockstep;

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

INSERT INTO lockstep.ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, '2027-01-08 15:35:54.738124+00');
INSERT INTO lockstep.ledger VALUES (2, '7f7f0851cba079af3e7e56da0948df2fdfc2b3544bb4f67a2b3ec44748ad0d96', 'create public.orders', 'executed', 'forward', 20, NULL, 0, 0, 0, '2027-01-08 15:35:54.996348+00');
INSERT INTO lockstep.ledger VALUES (3, '1e49e6ed7be17dcd374b2d287d06ce4ab5f8ae802e58116a0fc32cad795be54f', 'add public.users.handle', 'executed', 'forward', 23, NULL, 0, 0, 0, '2027-01-08 15:35:55.493363+00');
INSERT INTO lockstep.ledger VALUES (4, '2f41d96479466d047fa2f13a3f30c7ca757b8e1c116d53ad8d687a20100b8164', 'wait until all clients write public.users.handle', 'executed', 'forward', 25, NULL, 0, 0, 0, '2027-01-08 15:35:55.611727+00');
INSERT INTO lockstep.ledger VALUES (5, '5bc2aef4155c41831a7cb6038f603d11b6b9458eeef6d04e23c0748163d40a36', 'backfill public.users.handle', 'executed', 'forward', 27, '[]', 20, 20, 1, '2027-01-08 15:35:55.708161+00');
INSERT INTO lockstep.ledger VALUES (6, '690d6c5433f1c92d2388df6d759373c719f8eae27b2e1aa288c2e2be6f680417', 'create view public.names', 'executed', 'forward', 30, NULL, 0, 0, 0, '2027-01-08 15:35:55.862533+00');
INSERT INTO lockstep.ledger VALUES (7, '6afba53052d2ab52eed035d4b7f8c9058160401c47ffcea356843f47b07e6b3f', 'add tax', 'executed', 'forward', 33, NULL, 0, 0, 0, '2027-01-08 15:35:55.965028+00');
INSERT INTO lockstep.ledger VALUES (8, 'b0d4763eedce3d942881d937e3ffacbfca883b5fd80e3b5f1f32717eb2d73671', 'fill tax', 'executed', 'forward', 35, '[]', 3, 3, 2, '2027-01-08 15:35:56.081046+00');
INSERT INTO lockstep.ledger VALUES (9, 'da829df1b91e74355f20eb273bd84b2325c380e225235c881c0212a6b9eca175', 'check tax', 'executed', 'forward', 37, NULL, 0, 0, 0, '2027-01-08 15:35:56.173212+00');
INSERT INTO lockstep.ledger VALUES (10, 'f2290e3421353cb500952fd32cf6a8d1c5a8f00769c8f4f14ef8a5b932920c9f', 'run visits as written', 'executed', 'forward', 41, NULL, 0, 0, 0, '2027-01-08 15:36:02.075866+00');
INSERT INTO lockstep.ledger VALUES (11, '1dea014b958fd6ae8808fd16795fefe1177e1a5860ad6c54a1e071bf43998da1', 'add label ''bad'' to public.mood', 'executed', 'forward', 46, NULL, 0, 0, 0, '2027-01-08 15:36:02.521034+00');
INSERT INTO lockstep.ledger VALUES (12, 'e00a19f625cdc33f372c0a1e332748f71bd7a7f83913ebc88124575c734b774c', 'keep add label ''bad'' to public.mood', 'executed', 'forward', 49, NULL, 0, 0, 0, '2027-01-08 15:36:02.688734+00');
INSERT INTO lockstep.ledger VALUES (13, 'ac540792462b2fa600a86f14e0e4b3350684216b22eff71a61bec36cd532f111', 'run job recount', 'executed', 'forward', 52, NULL, 0, 0, 0, '2027-01-08 15:36:02.834839+00');
INSERT INTO lockstep.ledger VALUES (14, '8bc984d31759f6d447844456a2c7e1d569516230a44699cba53eddad4e9dbf13', 'undo run job recount', 'executed', 'forward', 56, NULL, 0, 0, 0, '2027-01-08 15:36:03.108035+00');
INSERT INTO lockstep.ledger VALUES (15, '10ffd5974c0a2f7efd7a07ec2d95203069f06dc3c83d48edbb1805006951b8c4', 'add public.users.fax', 'executed', 'forward', 59, NULL, 0, 0, 0, '2027-01-08 15:36:03.378577+00');
INSERT INTO lockstep.ledger VALUES (16, '6ac641438b251d9154a4426d2f5a3d561df7f2dfc0c3dfb68da460e5e987e748', 'undo add public.users.fax', 'executed', 'forward', 62, NULL, 0, 0, 0, '2027-01-08 15:36:03.61209+00');
INSERT INTO lockstep.ledger VALUES (17, '2c0f4b1a7bfddbb6f0209da31af30e0f72df4473e41faa3f0160d1448c331e6a', 'add a second user 1', 'reverted', 'revert', 70, NULL, 0, 0, 0, '2027-01-08 15:36:04.336309+00');
INSERT INTO lockstep.ledger VALUES (18, '54cf0b90d171bc24acbc4c8690f4bfc7da7e9c0fed0406319cc3197e646b03b3', 'add a second user 1', 'reverted', 'revert', 75, NULL, 0, 0, 0, '2027-01-08 15:36:04.738131+00');
INSERT INTO lockstep.ledger VALUES (19, '699513786c7dfc69a191d231c8238a1d83fcdb8eeab3a1c75eb6358ca0fa797c', 'add public.users.email', 'executed', 'forward', 92, NULL, 0, 0, 0, '2027-01-08 15:36:06.850353+00');
INSERT INTO lockstep.ledger VALUES (20, '950e57945449a2e886af7461823cc905fea5f35ab2ceb60f462441ff4bd9a4fc', 'create public.notes', 'executed', 'forward', 95, NULL, 0, 0, 0, '2027-01-08 15:36:06.967327+00');
INSERT INTO lockstep.ledger VALUES (21, 'cb7ed322e25a11777b3a529a96d41cc2daac682a7b9ec34375a79d08df548be3', 'backfill public.users.email', 'executed', 'forward', 98, '[]', 20, 20, 1, '2027-01-08 15:36:07.094658+00');
INSERT INTO lockstep.ledger VALUES (22, '10d9670d2021efb74efbffd03bb996f698b242dcc5683523964c243389e8c363', 'verify the backfill of public.users.email', 'executed', 'forward', 101, NULL, 0, 0, 0, '2027-01-08 15:36:07.220653+00');


--
-- Data for Name: lockstep_kept_58_users_fax_ecda77ac; Type: TABLE DATA; Schema: lockstep; Owner: lockstep
--

INSERT INTO lockstep.lockstep_kept_58_users_fax_ecda77ac VALUES (1, NULL, 1, '123');


--
-- Data for Name: meta; Type: TABLE DATA; Schema: lockstep; Owner: lockstep
--

INSERT INTO lockstep.meta VALUES (true, 1, '861819ec-65f4-4e58-ba89-8640a0f35f3d', 'cbb3fb5b-3812-4a7d-bb2d-3fc40bb039a8', 1, 'shard-1', 4);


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
INSERT INTO public.users VALUES (1, 'user 1', 'User1@Example.org', 'USER 1', 'User1@Example.org');


--
-- Data for Name: visits; Type: TABLE DATA; Schema: public; Owner: shop_owner
--



--
-- Name: ledger ledger_pkey; Type: CONSTRAINT; Schema: lockstep; Owner: lockstep
--

ALTER TABLE ONLY lockstep.ledger
    ADD CONSTRAINT ledger_pkey PRIMARY KEY (version);


--
-- Name: lockstep_kept_58_users_fax_ecda77ac lockstep_kept_58_users_fax_ecda77ac_pkey; Type: CONSTRAINT; Schema: lockstep; Owner: lockstep
--

ALTER TABLE ONLY lockstep.lockstep_kept_58_users_fax_ecda77ac
    ADD CONSTRAINT lockstep_kept_58_users_fax_ecda77ac_pkey PRIMARY KEY (lockstep_row);


--
-- Name: meta meta_pkey; Type: CONSTRAINT; Schema: lockstep; Owner: lockstep
--

ALTER TABLE ONLY lockstep.meta
    ADD CONSTRAINT meta_pkey PRIMARY KEY (one_row);


--
-- Name: users lockstep_equal_public_users_mail_7075722d; Type: CHECK CONSTRAINT; Schema: public; Owner: shop_owner
--

ALTER TABLE public.users
    ADD CONSTRAINT lockstep_equal_public_users_mail_7075722d CHECK (record_image_eq(ROW(email), ROW(mail))) NOT VALID;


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
-- Name: lockstep_kept_58_users_fax_ecda77ac; Type: ROW SECURITY; Schema: lockstep; Owner: lockstep
--

ALTER TABLE lockstep.lockstep_kept_58_users_fax_ecda77ac ENABLE ROW LEVEL SECURITY;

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
-- Name: TABLE lockstep_kept_58_users_fax_ecda77ac; Type: ACL; Schema: lockstep; Owner: lockstep
--

GRANT SELECT ON TABLE lockstep.lockstep_kept_58_users_fax_ecda77ac TO shop_owner;
GRANT SELECT ON TABLE lockstep.lockstep_kept_58_users_fax_ecda77ac TO shop_app;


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


