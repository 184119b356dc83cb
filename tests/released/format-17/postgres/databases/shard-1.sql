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
-- Data for Name: ledger; Type: TABLE DATA; Schema: lockstep; Owner: lockstep
--

INSERT INTO lockstep.ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, '2026-12-31 06:14:46.279591+00');
INSERT INTO lockstep.ledger VALUES (2, 'e87a0a6508daaa0457cbaa0e8399d83e9b31a1d9f84a26bcb722693147ff344a', 'create public.orders', 'executed', 'forward', 20, NULL, 0, 0, 0, '2026-12-31 06:14:47.03452+00');
INSERT INTO lockstep.ledger VALUES (3, '213966331b927d6e0a19ee7ffdc3fcf6372c3568f189436db25da9efe730f7c8', 'add public.users.handle', 'executed', 'forward', 23, NULL, 0, 0, 0, '2026-12-31 06:14:47.625357+00');
INSERT INTO lockstep.ledger VALUES (4, 'ae7d522b53cce1300d013069cef71f9cb2b55cbc21f753c5a4faa1bed1dca564', 'write public.users.handle', 'executed', 'forward', 25, NULL, 0, 0, 0, '2026-12-31 06:14:47.711957+00');
INSERT INTO lockstep.ledger VALUES (5, 'f81bab0b5f79b38fd2bf74bd8f7b2b5c186676f285608f79fa88d74048411ab0', 'fill public.users.handle', 'executed', 'forward', 27, '[]', 20, 20, 1, '2026-12-31 06:14:47.867628+00');
INSERT INTO lockstep.ledger VALUES (6, 'aa0f66990758fa2c0f0a76fe2410d8b8ca11f0d36f39f8cc2ff6734a91165109', 'view public.names', 'executed', 'forward', 30, NULL, 0, 0, 0, '2026-12-31 06:14:48.104621+00');
INSERT INTO lockstep.ledger VALUES (7, '1052ec2108be31a7ad6ed7c649afaed020bbe491b52be1c8f0107c2d2a23cea4', 'add tax', 'executed', 'forward', 33, NULL, 0, 0, 0, '2026-12-31 06:14:48.298614+00');
INSERT INTO lockstep.ledger VALUES (8, '29898bc73ba118e3c1e86248943254c508748154717e3f13349926f3f64608b2', 'fill tax', 'executed', 'forward', 35, '[]', 3, 3, 2, '2026-12-31 06:14:48.454612+00');
INSERT INTO lockstep.ledger VALUES (9, '20d9202e9fd2aed477d1a6fa36e3e2c3988db66f99b30c3835f4474bf06316c2', 'check tax', 'executed', 'forward', 37, NULL, 0, 0, 0, '2026-12-31 06:14:48.620909+00');
INSERT INTO lockstep.ledger VALUES (10, 'cf318223a1dfcba1f0a41e135b1ea46a295a43ca9775df8cf9440fedc21e82b4', 'add label ''bad'' to public.mood', 'executed', 'forward', 40, NULL, 0, 0, 0, '2026-12-31 06:14:49.028328+00');
INSERT INTO lockstep.ledger VALUES (11, '15ab9e5d6166ae36017c2779d134db65be4759953ff07fb523cfd57f74c23ad1', 'keep add label ''bad'' to public.mood', 'executed', 'forward', 43, NULL, 0, 0, 0, '2026-12-31 06:14:49.267926+00');
INSERT INTO lockstep.ledger VALUES (12, '0bda12a3cf2dabe7188824de3860fcbd823352a777f9135c1bea330e4a954e36', 'job recount', 'executed', 'forward', 46, NULL, 0, 0, 0, '2026-12-31 06:14:50.385384+00');
INSERT INTO lockstep.ledger VALUES (13, 'f4625d0b43b593b69381dcec90ee732b44de91aaae2efb0fd61ec96e18931935', 'undo job recount', 'executed', 'forward', 50, NULL, 0, 0, 0, '2026-12-31 06:14:50.692028+00');
INSERT INTO lockstep.ledger VALUES (14, '6a7293f09277ae561a3277e181f2f792d94028296afd875aa46d626d96a92dee', 'add public.users.fax', 'executed', 'forward', 53, NULL, 0, 0, 0, '2026-12-31 06:14:51.201648+00');
INSERT INTO lockstep.ledger VALUES (15, '2d91a642823bb2caa538ca9755837c85135142623ab210f8f42315ac61c7730f', 'undo add public.users.fax', 'executed', 'forward', 56, NULL, 0, 0, 0, '2026-12-31 06:14:51.494754+00');
INSERT INTO lockstep.ledger VALUES (16, 'dc6f4631ab9db8a2f07f61f1a3a17c9c9cd8fb2af3c9e17d6cd3cf4321d85061', 'add a second user 1', 'reverted', 'revert', 64, NULL, 0, 0, 0, '2026-12-31 06:14:52.422741+00');
INSERT INTO lockstep.ledger VALUES (17, '83ec2d4509c9637e3aaeff361e19aa3480ea87fb9bc41946cf5777b8862df22b', 'add a second user 1', 'reverted', 'revert', 69, NULL, 0, 0, 0, '2026-12-31 06:14:52.94221+00');
INSERT INTO lockstep.ledger VALUES (18, '57cdb004122999e39e2f14107c605c7c461a825279eb987665e5ba848b5e9624', 'add public.users.email', 'executed', 'forward', 86, NULL, 0, 0, 0, '2026-12-31 06:14:55.751379+00');
INSERT INTO lockstep.ledger VALUES (19, '95fc44b3ed9f2757839edd486b1f6950795e98af6b2311c775d2cef5759725ac', 'create public.notes', 'executed', 'forward', 89, NULL, 0, 0, 0, '2026-12-31 06:14:55.989304+00');
INSERT INTO lockstep.ledger VALUES (20, '4ab3f88bfec1252d3fa151741281e9480b423990eb93d7e4d42ecfabd859fc12', 'fill public.users.email', 'executed', 'forward', 92, '[]', 20, 20, 1, '2026-12-31 06:14:56.233713+00');
INSERT INTO lockstep.ledger VALUES (21, '41e7d2172cdd42ea18def81d3715a2014831adffc72080f0b5ed73d2b084fe87', 'compare public.users.email', 'executed', 'forward', 95, NULL, 0, 0, 0, '2026-12-31 06:14:56.455082+00');


--
-- Data for Name: meta; Type: TABLE DATA; Schema: lockstep; Owner: lockstep
--

INSERT INTO lockstep.meta VALUES (true, 1, '3309b95d-447d-4365-bc2b-9edc28a74b7a', 'fac10ecd-33e7-4a3a-854a-956dbafa456c', 1, 'shard-1', 4);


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


