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

INSERT INTO lockstep.ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, '2026-12-27 05:46:11.426103+00');
INSERT INTO lockstep.ledger VALUES (2, '13b1be4c34a0158255a4cdc3e7e7be08489ca714940893124235896eaa2858d6', 'create public.orders', 'executed', 'forward', 19, NULL, 0, 0, 0, '2026-12-27 05:46:12.438009+00');
INSERT INTO lockstep.ledger VALUES (3, '713793436f2b0aa1ef30a6c894c9d6cd2e323aa4f7a8b0d92915f4a052d6a0c9', 'add public.users.handle', 'executed', 'forward', 22, NULL, 0, 0, 0, '2026-12-27 05:46:13.913251+00');
INSERT INTO lockstep.ledger VALUES (4, 'ad6de96c650960ce6b8d2877633a077840b56e74b6b48bf62e339594063cc08f', 'write public.users.handle', 'executed', 'forward', 24, NULL, 0, 0, 0, '2026-12-27 05:46:14.440812+00');
INSERT INTO lockstep.ledger VALUES (5, 'da7e4f949f4d423519a3fdbcebd6f031d35d6e0124c8768292ed1637ebd489b7', 'fill public.users.handle', 'executed', 'forward', 26, '[]', 20, 20, 1, '2026-12-27 05:46:15.195103+00');
INSERT INTO lockstep.ledger VALUES (6, '13a5799a18587fd3db0e0c44a200a4b7a054dc63b71a0e8afb02a62276c77f74', 'view public.names', 'executed', 'forward', 29, NULL, 0, 0, 0, '2026-12-27 05:46:15.78975+00');
INSERT INTO lockstep.ledger VALUES (7, 'dcca797fe43bd1532489e0059e58f705a6f9526af4f96ab7eebca2e6c22f9d9c', 'add tax', 'executed', 'forward', 32, NULL, 0, 0, 0, '2026-12-27 05:46:16.283147+00');
INSERT INTO lockstep.ledger VALUES (8, 'cdd357b756df63d66e5681528fdc80e27f03dbf7db36ae8ee7b1babd78632691', 'fill tax', 'executed', 'forward', 34, '[]', 3, 3, 2, '2026-12-27 05:46:17.14346+00');
INSERT INTO lockstep.ledger VALUES (9, 'e734ed4097ce6fef0bf526b87bf1ff9aa00c680ec55cddb5aa5ccd24bc3561a1', 'check tax', 'executed', 'forward', 36, NULL, 0, 0, 0, '2026-12-27 05:46:17.603764+00');
INSERT INTO lockstep.ledger VALUES (10, '6e360ccac705144a4211469b1212372cb091750dd02770a72ddac6f78f52b3e3', 'add public.users.fax', 'executed', 'forward', 39, NULL, 0, 0, 0, '2026-12-27 05:46:18.620381+00');
INSERT INTO lockstep.ledger VALUES (11, 'c68deba207bb50c8a1ef294e936d768c3725e2babf9ddf34a088c3c882f51c31', 'undo add public.users.fax', 'executed', 'forward', 42, NULL, 0, 0, 0, '2026-12-27 05:46:19.269173+00');
INSERT INTO lockstep.ledger VALUES (12, '81a2438d1ba8c8d5c578c7a7c4d31e0397063d9eb61788b5a7bc44c3f2417cf0', 'add a second user 1', 'reverted', 'revert', 50, NULL, 0, 0, 0, '2026-12-27 05:46:21.367271+00');
INSERT INTO lockstep.ledger VALUES (13, '4e283cc488bf65a84c23e190b527b8c24334dabe9737c61224a46f6f280cbd74', 'add a second user 1', 'reverted', 'revert', 55, NULL, 0, 0, 0, '2026-12-27 05:46:23.004425+00');
INSERT INTO lockstep.ledger VALUES (14, '3fa15aecf4dfc62f38fc6c42de6b279f3fa19a4c300f30c3e844d72bdbc8da53', 'add public.users.email', 'executed', 'forward', 72, NULL, 0, 0, 0, '2026-12-27 05:46:29.849201+00');
INSERT INTO lockstep.ledger VALUES (15, '21d9e98df604db70f8f1401c270b6e5ab6c96816992131d66d428e767f957392', 'fill public.users.email', 'executed', 'forward', 75, '[]', 20, 20, 1, '2026-12-27 05:46:30.410076+00');
INSERT INTO lockstep.ledger VALUES (16, '1e7cf5091e19a03361382c80b09eeba0ea7863232e8589638a676b962e5dd177', 'compare public.users.email', 'executed', 'forward', 78, NULL, 0, 0, 0, '2026-12-27 05:46:31.273275+00');


--
-- Data for Name: meta; Type: TABLE DATA; Schema: lockstep; Owner: lockstep
--

INSERT INTO lockstep.meta VALUES (true, 1, '35431f91-90ea-4b17-943f-557f541ac141', '8428f258-dd07-45f0-9c04-a99f7ac9f000', 1, 'shard-1', 5);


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


