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
-- Name: template; Type: SCHEMA; Schema: -; Owner: shop_owner
--

CREATE SCHEMA template;


ALTER SCHEMA template OWNER TO shop_owner;

--
-- Name: tenant_1; Type: SCHEMA; Schema: -; Owner: shop_owner
--

CREATE SCHEMA tenant_1;


ALTER SCHEMA tenant_1 OWNER TO shop_owner;

--
-- Name: tenant_2; Type: SCHEMA; Schema: -; Owner: shop_owner
--

CREATE SCHEMA tenant_2;


ALTER SCHEMA tenant_2 OWNER TO shop_owner;

--
-- Name: tenant_3; Type: SCHEMA; Schema: -; Owner: shop_owner
--

CREATE SCHEMA tenant_3;


ALTER SCHEMA tenant_3 OWNER TO shop_owner;

--
-- Name: tenant_4; Type: SCHEMA; Schema: -; Owner: shop_owner
--

CREATE SCHEMA tenant_4;


ALTER SCHEMA tenant_4 OWNER TO shop_owner;

--
-- Name: tenant_5; Type: SCHEMA; Schema: -; Owner: shop_owner
--

CREATE SCHEMA tenant_5;


ALTER SCHEMA tenant_5 OWNER TO shop_owner;

--
-- Name: tenant_6; Type: SCHEMA; Schema: -; Owner: shop_owner
--

CREATE SCHEMA tenant_6;


ALTER SCHEMA tenant_6 OWNER TO shop_owner;

--
-- Name: tenant_7; Type: SCHEMA; Schema: -; Owner: shop_owner
--

CREATE SCHEMA tenant_7;


ALTER SCHEMA tenant_7 OWNER TO shop_owner;

--
-- Name: tenant_8; Type: SCHEMA; Schema: -; Owner: shop_owner
--

CREATE SCHEMA tenant_8;


ALTER SCHEMA tenant_8 OWNER TO shop_owner;

--
-- Name: tenant_9; Type: SCHEMA; Schema: -; Owner: shop_owner
--

CREATE SCHEMA tenant_9;


ALTER SCHEMA tenant_9 OWNER TO shop_owner;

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
-- Name: users; Type: TABLE; Schema: template; Owner: shop_owner
--

CREATE TABLE template.users (
    id bigint NOT NULL,
    name text NOT NULL,
    phone text,
    fax text
);


ALTER TABLE template.users OWNER TO shop_owner;

--
-- Name: lockstep_ledger; Type: TABLE; Schema: tenant_1; Owner: lockstep
--

CREATE TABLE tenant_1.lockstep_ledger (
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
    CONSTRAINT lockstep_ledger_kind_check CHECK ((kind = ANY (ARRAY['forward'::text, 'revert'::text, 'accept'::text]))),
    CONSTRAINT lockstep_ledger_state_check CHECK ((state = ANY (ARRAY['claimed'::text, 'executed'::text, 'reverted'::text, 'accepted'::text])))
);


ALTER TABLE tenant_1.lockstep_ledger OWNER TO lockstep;

--
-- Name: lockstep_meta; Type: TABLE; Schema: tenant_1; Owner: lockstep
--

CREATE TABLE tenant_1.lockstep_meta (
    one_row boolean NOT NULL,
    format integer NOT NULL,
    database_id text NOT NULL,
    cluster_id text NOT NULL,
    owner_node_id bigint,
    owner_name text NOT NULL,
    incarnation bigint DEFAULT 0 NOT NULL,
    CONSTRAINT lockstep_meta_one_row_check CHECK (one_row)
);


ALTER TABLE tenant_1.lockstep_meta OWNER TO lockstep;

--
-- Name: users; Type: TABLE; Schema: tenant_1; Owner: shop_owner
--

CREATE TABLE tenant_1.users (
    id bigint NOT NULL,
    name text NOT NULL,
    phone text,
    fax text
);


ALTER TABLE tenant_1.users OWNER TO shop_owner;

--
-- Name: lockstep_ledger; Type: TABLE; Schema: tenant_2; Owner: lockstep
--

CREATE TABLE tenant_2.lockstep_ledger (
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
    CONSTRAINT lockstep_ledger_kind_check CHECK ((kind = ANY (ARRAY['forward'::text, 'revert'::text, 'accept'::text]))),
    CONSTRAINT lockstep_ledger_state_check CHECK ((state = ANY (ARRAY['claimed'::text, 'executed'::text, 'reverted'::text, 'accepted'::text])))
);


ALTER TABLE tenant_2.lockstep_ledger OWNER TO lockstep;

--
-- Name: lockstep_meta; Type: TABLE; Schema: tenant_2; Owner: lockstep
--

CREATE TABLE tenant_2.lockstep_meta (
    one_row boolean NOT NULL,
    format integer NOT NULL,
    database_id text NOT NULL,
    cluster_id text NOT NULL,
    owner_node_id bigint,
    owner_name text NOT NULL,
    incarnation bigint DEFAULT 0 NOT NULL,
    CONSTRAINT lockstep_meta_one_row_check CHECK (one_row)
);


ALTER TABLE tenant_2.lockstep_meta OWNER TO lockstep;

--
-- Name: users; Type: TABLE; Schema: tenant_2; Owner: shop_owner
--

CREATE TABLE tenant_2.users (
    id bigint NOT NULL,
    name text NOT NULL,
    phone text,
    fax text
);


ALTER TABLE tenant_2.users OWNER TO shop_owner;

--
-- Name: lockstep_ledger; Type: TABLE; Schema: tenant_3; Owner: lockstep
--

CREATE TABLE tenant_3.lockstep_ledger (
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
    CONSTRAINT lockstep_ledger_kind_check CHECK ((kind = ANY (ARRAY['forward'::text, 'revert'::text, 'accept'::text]))),
    CONSTRAINT lockstep_ledger_state_check CHECK ((state = ANY (ARRAY['claimed'::text, 'executed'::text, 'reverted'::text, 'accepted'::text])))
);


ALTER TABLE tenant_3.lockstep_ledger OWNER TO lockstep;

--
-- Name: lockstep_meta; Type: TABLE; Schema: tenant_3; Owner: lockstep
--

CREATE TABLE tenant_3.lockstep_meta (
    one_row boolean NOT NULL,
    format integer NOT NULL,
    database_id text NOT NULL,
    cluster_id text NOT NULL,
    owner_node_id bigint,
    owner_name text NOT NULL,
    incarnation bigint DEFAULT 0 NOT NULL,
    CONSTRAINT lockstep_meta_one_row_check CHECK (one_row)
);


ALTER TABLE tenant_3.lockstep_meta OWNER TO lockstep;

--
-- Name: users; Type: TABLE; Schema: tenant_3; Owner: shop_owner
--

CREATE TABLE tenant_3.users (
    id bigint NOT NULL,
    name text NOT NULL,
    phone text,
    fax text
);


ALTER TABLE tenant_3.users OWNER TO shop_owner;

--
-- Name: lockstep_ledger; Type: TABLE; Schema: tenant_4; Owner: lockstep
--

CREATE TABLE tenant_4.lockstep_ledger (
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
    CONSTRAINT lockstep_ledger_kind_check CHECK ((kind = ANY (ARRAY['forward'::text, 'revert'::text, 'accept'::text]))),
    CONSTRAINT lockstep_ledger_state_check CHECK ((state = ANY (ARRAY['claimed'::text, 'executed'::text, 'reverted'::text, 'accepted'::text])))
);


ALTER TABLE tenant_4.lockstep_ledger OWNER TO lockstep;

--
-- Name: lockstep_meta; Type: TABLE; Schema: tenant_4; Owner: lockstep
--

CREATE TABLE tenant_4.lockstep_meta (
    one_row boolean NOT NULL,
    format integer NOT NULL,
    database_id text NOT NULL,
    cluster_id text NOT NULL,
    owner_node_id bigint,
    owner_name text NOT NULL,
    incarnation bigint DEFAULT 0 NOT NULL,
    CONSTRAINT lockstep_meta_one_row_check CHECK (one_row)
);


ALTER TABLE tenant_4.lockstep_meta OWNER TO lockstep;

--
-- Name: users; Type: TABLE; Schema: tenant_4; Owner: shop_owner
--

CREATE TABLE tenant_4.users (
    id bigint NOT NULL,
    name text NOT NULL,
    phone text,
    fax text
);


ALTER TABLE tenant_4.users OWNER TO shop_owner;

--
-- Name: lockstep_ledger; Type: TABLE; Schema: tenant_5; Owner: lockstep
--

CREATE TABLE tenant_5.lockstep_ledger (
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
    CONSTRAINT lockstep_ledger_kind_check CHECK ((kind = ANY (ARRAY['forward'::text, 'revert'::text, 'accept'::text]))),
    CONSTRAINT lockstep_ledger_state_check CHECK ((state = ANY (ARRAY['claimed'::text, 'executed'::text, 'reverted'::text, 'accepted'::text])))
);


ALTER TABLE tenant_5.lockstep_ledger OWNER TO lockstep;

--
-- Name: lockstep_meta; Type: TABLE; Schema: tenant_5; Owner: lockstep
--

CREATE TABLE tenant_5.lockstep_meta (
    one_row boolean NOT NULL,
    format integer NOT NULL,
    database_id text NOT NULL,
    cluster_id text NOT NULL,
    owner_node_id bigint,
    owner_name text NOT NULL,
    incarnation bigint DEFAULT 0 NOT NULL,
    CONSTRAINT lockstep_meta_one_row_check CHECK (one_row)
);


ALTER TABLE tenant_5.lockstep_meta OWNER TO lockstep;

--
-- Name: users; Type: TABLE; Schema: tenant_5; Owner: shop_owner
--

CREATE TABLE tenant_5.users (
    id bigint NOT NULL,
    name text NOT NULL,
    phone text,
    fax text
);


ALTER TABLE tenant_5.users OWNER TO shop_owner;

--
-- Name: lockstep_ledger; Type: TABLE; Schema: tenant_6; Owner: lockstep
--

CREATE TABLE tenant_6.lockstep_ledger (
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
    CONSTRAINT lockstep_ledger_kind_check CHECK ((kind = ANY (ARRAY['forward'::text, 'revert'::text, 'accept'::text]))),
    CONSTRAINT lockstep_ledger_state_check CHECK ((state = ANY (ARRAY['claimed'::text, 'executed'::text, 'reverted'::text, 'accepted'::text])))
);


ALTER TABLE tenant_6.lockstep_ledger OWNER TO lockstep;

--
-- Name: lockstep_meta; Type: TABLE; Schema: tenant_6; Owner: lockstep
--

CREATE TABLE tenant_6.lockstep_meta (
    one_row boolean NOT NULL,
    format integer NOT NULL,
    database_id text NOT NULL,
    cluster_id text NOT NULL,
    owner_node_id bigint,
    owner_name text NOT NULL,
    incarnation bigint DEFAULT 0 NOT NULL,
    CONSTRAINT lockstep_meta_one_row_check CHECK (one_row)
);


ALTER TABLE tenant_6.lockstep_meta OWNER TO lockstep;

--
-- Name: users; Type: TABLE; Schema: tenant_6; Owner: shop_owner
--

CREATE TABLE tenant_6.users (
    id bigint NOT NULL,
    name text NOT NULL,
    phone text,
    fax text
);


ALTER TABLE tenant_6.users OWNER TO shop_owner;

--
-- Name: lockstep_ledger; Type: TABLE; Schema: tenant_7; Owner: lockstep
--

CREATE TABLE tenant_7.lockstep_ledger (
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
    CONSTRAINT lockstep_ledger_kind_check CHECK ((kind = ANY (ARRAY['forward'::text, 'revert'::text, 'accept'::text]))),
    CONSTRAINT lockstep_ledger_state_check CHECK ((state = ANY (ARRAY['claimed'::text, 'executed'::text, 'reverted'::text, 'accepted'::text])))
);


ALTER TABLE tenant_7.lockstep_ledger OWNER TO lockstep;

--
-- Name: lockstep_meta; Type: TABLE; Schema: tenant_7; Owner: lockstep
--

CREATE TABLE tenant_7.lockstep_meta (
    one_row boolean NOT NULL,
    format integer NOT NULL,
    database_id text NOT NULL,
    cluster_id text NOT NULL,
    owner_node_id bigint,
    owner_name text NOT NULL,
    incarnation bigint DEFAULT 0 NOT NULL,
    CONSTRAINT lockstep_meta_one_row_check CHECK (one_row)
);


ALTER TABLE tenant_7.lockstep_meta OWNER TO lockstep;

--
-- Name: users; Type: TABLE; Schema: tenant_7; Owner: shop_owner
--

CREATE TABLE tenant_7.users (
    id bigint NOT NULL,
    name text NOT NULL,
    phone text,
    fax text
);


ALTER TABLE tenant_7.users OWNER TO shop_owner;

--
-- Name: lockstep_ledger; Type: TABLE; Schema: tenant_8; Owner: lockstep
--

CREATE TABLE tenant_8.lockstep_ledger (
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
    CONSTRAINT lockstep_ledger_kind_check CHECK ((kind = ANY (ARRAY['forward'::text, 'revert'::text, 'accept'::text]))),
    CONSTRAINT lockstep_ledger_state_check CHECK ((state = ANY (ARRAY['claimed'::text, 'executed'::text, 'reverted'::text, 'accepted'::text])))
);


ALTER TABLE tenant_8.lockstep_ledger OWNER TO lockstep;

--
-- Name: lockstep_meta; Type: TABLE; Schema: tenant_8; Owner: lockstep
--

CREATE TABLE tenant_8.lockstep_meta (
    one_row boolean NOT NULL,
    format integer NOT NULL,
    database_id text NOT NULL,
    cluster_id text NOT NULL,
    owner_node_id bigint,
    owner_name text NOT NULL,
    incarnation bigint DEFAULT 0 NOT NULL,
    CONSTRAINT lockstep_meta_one_row_check CHECK (one_row)
);


ALTER TABLE tenant_8.lockstep_meta OWNER TO lockstep;

--
-- Name: users; Type: TABLE; Schema: tenant_8; Owner: shop_owner
--

CREATE TABLE tenant_8.users (
    id bigint NOT NULL,
    name text NOT NULL,
    phone text,
    fax text
);


ALTER TABLE tenant_8.users OWNER TO shop_owner;

--
-- Name: lockstep_ledger; Type: TABLE; Schema: tenant_9; Owner: lockstep
--

CREATE TABLE tenant_9.lockstep_ledger (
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
    CONSTRAINT lockstep_ledger_kind_check CHECK ((kind = ANY (ARRAY['forward'::text, 'revert'::text, 'accept'::text]))),
    CONSTRAINT lockstep_ledger_state_check CHECK ((state = ANY (ARRAY['claimed'::text, 'executed'::text, 'reverted'::text, 'accepted'::text])))
);


ALTER TABLE tenant_9.lockstep_ledger OWNER TO lockstep;

--
-- Name: lockstep_meta; Type: TABLE; Schema: tenant_9; Owner: lockstep
--

CREATE TABLE tenant_9.lockstep_meta (
    one_row boolean NOT NULL,
    format integer NOT NULL,
    database_id text NOT NULL,
    cluster_id text NOT NULL,
    owner_node_id bigint,
    owner_name text NOT NULL,
    incarnation bigint DEFAULT 0 NOT NULL,
    CONSTRAINT lockstep_meta_one_row_check CHECK (one_row)
);


ALTER TABLE tenant_9.lockstep_meta OWNER TO lockstep;

--
-- Name: users; Type: TABLE; Schema: tenant_9; Owner: shop_owner
--

CREATE TABLE tenant_9.users (
    id bigint NOT NULL,
    name text NOT NULL,
    phone text,
    fax text
);


ALTER TABLE tenant_9.users OWNER TO shop_owner;

--
-- Data for Name: ledger; Type: TABLE DATA; Schema: lockstep; Owner: lockstep
--

INSERT INTO lockstep.ledger VALUES (1, '27f8532a8e98a0038a42c81de30520b54ad0c01f527aabf710e98b52b6aeefdb', 'add template.users.phone, index template.users_by_phone', 'executed', 'forward', 23, NULL, 0, 0, 0, '2027-01-04 03:51:38.890252+00');
INSERT INTO lockstep.ledger VALUES (2, '3f723ad33a1cad142e67e3fd2d4dbca31a6b3b9c448326ced3bbe133a23fcc00', 'add template.users.fax, index template.users_by_fax', 'executed', 'forward', 35, NULL, 0, 0, 0, '2027-01-04 03:51:39.813682+00');


--
-- Data for Name: meta; Type: TABLE DATA; Schema: lockstep; Owner: lockstep
--

INSERT INTO lockstep.meta VALUES (true, 1, '2dd3ec04-9bff-4c9e-a2f8-0050766b1a51', 'ef8f6b46-5b15-4bbe-a74e-190ffa8dccc7', 1, 'shard-1', 2);


--
-- Data for Name: users; Type: TABLE DATA; Schema: template; Owner: shop_owner
--

INSERT INTO template.users VALUES (1, 'ann', NULL, NULL);


--
-- Data for Name: lockstep_ledger; Type: TABLE DATA; Schema: tenant_1; Owner: lockstep
--

INSERT INTO tenant_1.lockstep_ledger VALUES (1, '27f8532a8e98a0038a42c81de30520b54ad0c01f527aabf710e98b52b6aeefdb', 'add template.users.phone, index template.users_by_phone', 'executed', 'forward', 23, NULL, 0, 0, 0, '2027-01-04 03:51:38.592131+00');
INSERT INTO tenant_1.lockstep_ledger VALUES (2, '3f723ad33a1cad142e67e3fd2d4dbca31a6b3b9c448326ced3bbe133a23fcc00', 'add template.users.fax, index template.users_by_fax', 'executed', 'forward', 35, NULL, 0, 0, 0, '2027-01-04 03:51:39.446752+00');


--
-- Data for Name: lockstep_meta; Type: TABLE DATA; Schema: tenant_1; Owner: lockstep
--

INSERT INTO tenant_1.lockstep_meta VALUES (true, 1, '465c2fb6-3351-41ba-a6d5-a12a5133dc22', 'ef8f6b46-5b15-4bbe-a74e-190ffa8dccc7', NULL, 'tenant_1', 0);


--
-- Data for Name: users; Type: TABLE DATA; Schema: tenant_1; Owner: shop_owner
--

INSERT INTO tenant_1.users VALUES (1, 'ann', NULL, NULL);


--
-- Data for Name: lockstep_ledger; Type: TABLE DATA; Schema: tenant_2; Owner: lockstep
--

INSERT INTO tenant_2.lockstep_ledger VALUES (1, '27f8532a8e98a0038a42c81de30520b54ad0c01f527aabf710e98b52b6aeefdb', 'add template.users.phone, index template.users_by_phone', 'executed', 'forward', 23, NULL, 0, 0, 0, '2027-01-04 03:51:38.561524+00');
INSERT INTO tenant_2.lockstep_ledger VALUES (2, '3f723ad33a1cad142e67e3fd2d4dbca31a6b3b9c448326ced3bbe133a23fcc00', 'add template.users.fax, index template.users_by_fax', 'executed', 'forward', 35, NULL, 0, 0, 0, '2027-01-04 03:51:39.454552+00');


--
-- Data for Name: lockstep_meta; Type: TABLE DATA; Schema: tenant_2; Owner: lockstep
--

INSERT INTO tenant_2.lockstep_meta VALUES (true, 1, '39be8ec5-ee2d-4038-83aa-532086526b6c', 'ef8f6b46-5b15-4bbe-a74e-190ffa8dccc7', NULL, 'tenant_2', 0);


--
-- Data for Name: users; Type: TABLE DATA; Schema: tenant_2; Owner: shop_owner
--

INSERT INTO tenant_2.users VALUES (1, 'ann', NULL, NULL);


--
-- Data for Name: lockstep_ledger; Type: TABLE DATA; Schema: tenant_3; Owner: lockstep
--

INSERT INTO tenant_3.lockstep_ledger VALUES (1, '27f8532a8e98a0038a42c81de30520b54ad0c01f527aabf710e98b52b6aeefdb', 'add template.users.phone, index template.users_by_phone', 'executed', 'forward', 23, NULL, 0, 0, 0, '2027-01-04 03:51:38.625529+00');
INSERT INTO tenant_3.lockstep_ledger VALUES (2, '3f723ad33a1cad142e67e3fd2d4dbca31a6b3b9c448326ced3bbe133a23fcc00', 'add template.users.fax, index template.users_by_fax', 'executed', 'forward', 35, NULL, 0, 0, 0, '2027-01-04 03:51:39.437573+00');


--
-- Data for Name: lockstep_meta; Type: TABLE DATA; Schema: tenant_3; Owner: lockstep
--

INSERT INTO tenant_3.lockstep_meta VALUES (true, 1, 'b77854f2-cf22-4ef9-b786-00340b9aab31', 'ef8f6b46-5b15-4bbe-a74e-190ffa8dccc7', NULL, 'tenant_3', 0);


--
-- Data for Name: users; Type: TABLE DATA; Schema: tenant_3; Owner: shop_owner
--

INSERT INTO tenant_3.users VALUES (1, 'ann', NULL, NULL);


--
-- Data for Name: lockstep_ledger; Type: TABLE DATA; Schema: tenant_4; Owner: lockstep
--

INSERT INTO tenant_4.lockstep_ledger VALUES (1, '27f8532a8e98a0038a42c81de30520b54ad0c01f527aabf710e98b52b6aeefdb', 'add template.users.phone, index template.users_by_phone', 'executed', 'forward', 23, NULL, 0, 0, 0, '2027-01-04 03:51:38.570036+00');
INSERT INTO tenant_4.lockstep_ledger VALUES (2, '3f723ad33a1cad142e67e3fd2d4dbca31a6b3b9c448326ced3bbe133a23fcc00', 'add template.users.fax, index template.users_by_fax', 'executed', 'forward', 35, NULL, 0, 0, 0, '2027-01-04 03:51:39.670543+00');


--
-- Data for Name: lockstep_meta; Type: TABLE DATA; Schema: tenant_4; Owner: lockstep
--

INSERT INTO tenant_4.lockstep_meta VALUES (true, 1, '5503409c-9705-4949-a67f-1241b642a3e1', 'ef8f6b46-5b15-4bbe-a74e-190ffa8dccc7', NULL, 'tenant_4', 0);


--
-- Data for Name: users; Type: TABLE DATA; Schema: tenant_4; Owner: shop_owner
--

INSERT INTO tenant_4.users VALUES (1, 'ann', NULL, NULL);


--
-- Data for Name: lockstep_ledger; Type: TABLE DATA; Schema: tenant_5; Owner: lockstep
--

INSERT INTO tenant_5.lockstep_ledger VALUES (1, '27f8532a8e98a0038a42c81de30520b54ad0c01f527aabf710e98b52b6aeefdb', 'add template.users.phone, index template.users_by_phone', 'executed', 'forward', 23, NULL, 0, 0, 0, '2027-01-04 03:51:38.595965+00');
INSERT INTO tenant_5.lockstep_ledger VALUES (2, '3f723ad33a1cad142e67e3fd2d4dbca31a6b3b9c448326ced3bbe133a23fcc00', 'add template.users.fax, index template.users_by_fax', 'executed', 'forward', 35, NULL, 0, 0, 0, '2027-01-04 03:51:39.468194+00');


--
-- Data for Name: lockstep_meta; Type: TABLE DATA; Schema: tenant_5; Owner: lockstep
--

INSERT INTO tenant_5.lockstep_meta VALUES (true, 1, '3535abd7-f63f-4fc3-ba22-84f7ff603d2e', 'ef8f6b46-5b15-4bbe-a74e-190ffa8dccc7', NULL, 'tenant_5', 0);


--
-- Data for Name: users; Type: TABLE DATA; Schema: tenant_5; Owner: shop_owner
--

INSERT INTO tenant_5.users VALUES (1, 'ann', NULL, NULL);


--
-- Data for Name: lockstep_ledger; Type: TABLE DATA; Schema: tenant_6; Owner: lockstep
--

INSERT INTO tenant_6.lockstep_ledger VALUES (1, '27f8532a8e98a0038a42c81de30520b54ad0c01f527aabf710e98b52b6aeefdb', 'add template.users.phone, index template.users_by_phone', 'executed', 'forward', 23, NULL, 0, 0, 0, '2027-01-04 03:51:38.540773+00');
INSERT INTO tenant_6.lockstep_ledger VALUES (2, '3f723ad33a1cad142e67e3fd2d4dbca31a6b3b9c448326ced3bbe133a23fcc00', 'add template.users.fax, index template.users_by_fax', 'executed', 'forward', 35, NULL, 0, 0, 0, '2027-01-04 03:51:39.643918+00');


--
-- Data for Name: lockstep_meta; Type: TABLE DATA; Schema: tenant_6; Owner: lockstep
--

INSERT INTO tenant_6.lockstep_meta VALUES (true, 1, '6a784304-1ff5-4b0d-a714-56fc8651a816', 'ef8f6b46-5b15-4bbe-a74e-190ffa8dccc7', NULL, 'tenant_6', 0);


--
-- Data for Name: users; Type: TABLE DATA; Schema: tenant_6; Owner: shop_owner
--

INSERT INTO tenant_6.users VALUES (1, 'ann', NULL, NULL);


--
-- Data for Name: lockstep_ledger; Type: TABLE DATA; Schema: tenant_7; Owner: lockstep
--

INSERT INTO tenant_7.lockstep_ledger VALUES (1, '27f8532a8e98a0038a42c81de30520b54ad0c01f527aabf710e98b52b6aeefdb', 'add template.users.phone, index template.users_by_phone', 'executed', 'forward', 23, NULL, 0, 0, 0, '2027-01-04 03:51:38.507887+00');
INSERT INTO tenant_7.lockstep_ledger VALUES (2, '3f723ad33a1cad142e67e3fd2d4dbca31a6b3b9c448326ced3bbe133a23fcc00', 'add template.users.fax, index template.users_by_fax', 'executed', 'forward', 35, NULL, 0, 0, 0, '2027-01-04 03:51:39.467593+00');


--
-- Data for Name: lockstep_meta; Type: TABLE DATA; Schema: tenant_7; Owner: lockstep
--

INSERT INTO tenant_7.lockstep_meta VALUES (true, 1, '0510c0f9-61b0-424c-88dc-c28ec13254c4', 'ef8f6b46-5b15-4bbe-a74e-190ffa8dccc7', NULL, 'tenant_7', 0);


--
-- Data for Name: users; Type: TABLE DATA; Schema: tenant_7; Owner: shop_owner
--

INSERT INTO tenant_7.users VALUES (1, 'ann', NULL, NULL);


--
-- Data for Name: lockstep_ledger; Type: TABLE DATA; Schema: tenant_8; Owner: lockstep
--

INSERT INTO tenant_8.lockstep_ledger VALUES (1, '27f8532a8e98a0038a42c81de30520b54ad0c01f527aabf710e98b52b6aeefdb', 'add template.users.phone, index template.users_by_phone', 'executed', 'forward', 23, NULL, 0, 0, 0, '2027-01-04 03:51:38.805012+00');
INSERT INTO tenant_8.lockstep_ledger VALUES (2, '3f723ad33a1cad142e67e3fd2d4dbca31a6b3b9c448326ced3bbe133a23fcc00', 'add template.users.fax, index template.users_by_fax', 'executed', 'forward', 35, NULL, 0, 0, 0, '2027-01-04 03:51:39.441008+00');


--
-- Data for Name: lockstep_meta; Type: TABLE DATA; Schema: tenant_8; Owner: lockstep
--

INSERT INTO tenant_8.lockstep_meta VALUES (true, 1, 'a80e66bd-64a5-43c5-909f-86d349db2a68', 'ef8f6b46-5b15-4bbe-a74e-190ffa8dccc7', NULL, 'tenant_8', 0);


--
-- Data for Name: users; Type: TABLE DATA; Schema: tenant_8; Owner: shop_owner
--

INSERT INTO tenant_8.users VALUES (1, 'ann', NULL, NULL);


--
-- Data for Name: lockstep_ledger; Type: TABLE DATA; Schema: tenant_9; Owner: lockstep
--

INSERT INTO tenant_9.lockstep_ledger VALUES (1, '27f8532a8e98a0038a42c81de30520b54ad0c01f527aabf710e98b52b6aeefdb', 'add template.users.phone, index template.users_by_phone', 'executed', 'forward', 23, NULL, 0, 0, 0, '2027-01-04 03:51:38.57142+00');
INSERT INTO tenant_9.lockstep_ledger VALUES (2, '3f723ad33a1cad142e67e3fd2d4dbca31a6b3b9c448326ced3bbe133a23fcc00', 'add template.users.fax, index template.users_by_fax', 'executed', 'forward', 35, NULL, 0, 0, 0, '2027-01-04 03:51:39.511627+00');


--
-- Data for Name: lockstep_meta; Type: TABLE DATA; Schema: tenant_9; Owner: lockstep
--

INSERT INTO tenant_9.lockstep_meta VALUES (true, 1, '12b2ee64-a003-4e53-a630-810ef602ca37', 'ef8f6b46-5b15-4bbe-a74e-190ffa8dccc7', NULL, 'tenant_9', 0);


--
-- Data for Name: users; Type: TABLE DATA; Schema: tenant_9; Owner: shop_owner
--

INSERT INTO tenant_9.users VALUES (1, 'ann', NULL, NULL);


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
-- Name: users users_pkey; Type: CONSTRAINT; Schema: template; Owner: shop_owner
--

ALTER TABLE ONLY template.users
    ADD CONSTRAINT users_pkey PRIMARY KEY (id);


--
-- Name: lockstep_ledger lockstep_ledger_pkey; Type: CONSTRAINT; Schema: tenant_1; Owner: lockstep
--

ALTER TABLE ONLY tenant_1.lockstep_ledger
    ADD CONSTRAINT lockstep_ledger_pkey PRIMARY KEY (version);


--
-- Name: lockstep_meta lockstep_meta_pkey; Type: CONSTRAINT; Schema: tenant_1; Owner: lockstep
--

ALTER TABLE ONLY tenant_1.lockstep_meta
    ADD CONSTRAINT lockstep_meta_pkey PRIMARY KEY (one_row);


--
-- Name: users users_pkey; Type: CONSTRAINT; Schema: tenant_1; Owner: shop_owner
--

ALTER TABLE ONLY tenant_1.users
    ADD CONSTRAINT users_pkey PRIMARY KEY (id);


--
-- Name: lockstep_ledger lockstep_ledger_pkey; Type: CONSTRAINT; Schema: tenant_2; Owner: lockstep
--

ALTER TABLE ONLY tenant_2.lockstep_ledger
    ADD CONSTRAINT lockstep_ledger_pkey PRIMARY KEY (version);


--
-- Name: lockstep_meta lockstep_meta_pkey; Type: CONSTRAINT; Schema: tenant_2; Owner: lockstep
--

ALTER TABLE ONLY tenant_2.lockstep_meta
    ADD CONSTRAINT lockstep_meta_pkey PRIMARY KEY (one_row);


--
-- Name: users users_pkey; Type: CONSTRAINT; Schema: tenant_2; Owner: shop_owner
--

ALTER TABLE ONLY tenant_2.users
    ADD CONSTRAINT users_pkey PRIMARY KEY (id);


--
-- Name: lockstep_ledger lockstep_ledger_pkey; Type: CONSTRAINT; Schema: tenant_3; Owner: lockstep
--

ALTER TABLE ONLY tenant_3.lockstep_ledger
    ADD CONSTRAINT lockstep_ledger_pkey PRIMARY KEY (version);


--
-- Name: lockstep_meta lockstep_meta_pkey; Type: CONSTRAINT; Schema: tenant_3; Owner: lockstep
--

ALTER TABLE ONLY tenant_3.lockstep_meta
    ADD CONSTRAINT lockstep_meta_pkey PRIMARY KEY (one_row);


--
-- Name: users users_pkey; Type: CONSTRAINT; Schema: tenant_3; Owner: shop_owner
--

ALTER TABLE ONLY tenant_3.users
    ADD CONSTRAINT users_pkey PRIMARY KEY (id);


--
-- Name: lockstep_ledger lockstep_ledger_pkey; Type: CONSTRAINT; Schema: tenant_4; Owner: lockstep
--

ALTER TABLE ONLY tenant_4.lockstep_ledger
    ADD CONSTRAINT lockstep_ledger_pkey PRIMARY KEY (version);


--
-- Name: lockstep_meta lockstep_meta_pkey; Type: CONSTRAINT; Schema: tenant_4; Owner: lockstep
--

ALTER TABLE ONLY tenant_4.lockstep_meta
    ADD CONSTRAINT lockstep_meta_pkey PRIMARY KEY (one_row);


--
-- Name: users users_pkey; Type: CONSTRAINT; Schema: tenant_4; Owner: shop_owner
--

ALTER TABLE ONLY tenant_4.users
    ADD CONSTRAINT users_pkey PRIMARY KEY (id);


--
-- Name: lockstep_ledger lockstep_ledger_pkey; Type: CONSTRAINT; Schema: tenant_5; Owner: lockstep
--

ALTER TABLE ONLY tenant_5.lockstep_ledger
    ADD CONSTRAINT lockstep_ledger_pkey PRIMARY KEY (version);


--
-- Name: lockstep_meta lockstep_meta_pkey; Type: CONSTRAINT; Schema: tenant_5; Owner: lockstep
--

ALTER TABLE ONLY tenant_5.lockstep_meta
    ADD CONSTRAINT lockstep_meta_pkey PRIMARY KEY (one_row);


--
-- Name: users users_pkey; Type: CONSTRAINT; Schema: tenant_5; Owner: shop_owner
--

ALTER TABLE ONLY tenant_5.users
    ADD CONSTRAINT users_pkey PRIMARY KEY (id);


--
-- Name: lockstep_ledger lockstep_ledger_pkey; Type: CONSTRAINT; Schema: tenant_6; Owner: lockstep
--

ALTER TABLE ONLY tenant_6.lockstep_ledger
    ADD CONSTRAINT lockstep_ledger_pkey PRIMARY KEY (version);


--
-- Name: lockstep_meta lockstep_meta_pkey; Type: CONSTRAINT; Schema: tenant_6; Owner: lockstep
--

ALTER TABLE ONLY tenant_6.lockstep_meta
    ADD CONSTRAINT lockstep_meta_pkey PRIMARY KEY (one_row);


--
-- Name: users users_pkey; Type: CONSTRAINT; Schema: tenant_6; Owner: shop_owner
--

ALTER TABLE ONLY tenant_6.users
    ADD CONSTRAINT users_pkey PRIMARY KEY (id);


--
-- Name: lockstep_ledger lockstep_ledger_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: lockstep
--

ALTER TABLE ONLY tenant_7.lockstep_ledger
    ADD CONSTRAINT lockstep_ledger_pkey PRIMARY KEY (version);


--
-- Name: lockstep_meta lockstep_meta_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: lockstep
--

ALTER TABLE ONLY tenant_7.lockstep_meta
    ADD CONSTRAINT lockstep_meta_pkey PRIMARY KEY (one_row);


--
-- Name: users users_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: shop_owner
--

ALTER TABLE ONLY tenant_7.users
    ADD CONSTRAINT users_pkey PRIMARY KEY (id);


--
-- Name: lockstep_ledger lockstep_ledger_pkey; Type: CONSTRAINT; Schema: tenant_8; Owner: lockstep
--

ALTER TABLE ONLY tenant_8.lockstep_ledger
    ADD CONSTRAINT lockstep_ledger_pkey PRIMARY KEY (version);


--
-- Name: lockstep_meta lockstep_meta_pkey; Type: CONSTRAINT; Schema: tenant_8; Owner: lockstep
--

ALTER TABLE ONLY tenant_8.lockstep_meta
    ADD CONSTRAINT lockstep_meta_pkey PRIMARY KEY (one_row);


--
-- Name: users users_pkey; Type: CONSTRAINT; Schema: tenant_8; Owner: shop_owner
--

ALTER TABLE ONLY tenant_8.users
    ADD CONSTRAINT users_pkey PRIMARY KEY (id);


--
-- Name: lockstep_ledger lockstep_ledger_pkey; Type: CONSTRAINT; Schema: tenant_9; Owner: lockstep
--

ALTER TABLE ONLY tenant_9.lockstep_ledger
    ADD CONSTRAINT lockstep_ledger_pkey PRIMARY KEY (version);


--
-- Name: lockstep_meta lockstep_meta_pkey; Type: CONSTRAINT; Schema: tenant_9; Owner: lockstep
--

ALTER TABLE ONLY tenant_9.lockstep_meta
    ADD CONSTRAINT lockstep_meta_pkey PRIMARY KEY (one_row);


--
-- Name: users users_pkey; Type: CONSTRAINT; Schema: tenant_9; Owner: shop_owner
--

ALTER TABLE ONLY tenant_9.users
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
-- Name: users_by_fax; Type: INDEX; Schema: template; Owner: shop_owner
--

CREATE INDEX users_by_fax ON template.users USING btree (fax);


--
-- Name: users_by_phone; Type: INDEX; Schema: template; Owner: shop_owner
--

CREATE INDEX users_by_phone ON template.users USING btree (phone);


--
-- Name: lockstep_ledger_claimed; Type: INDEX; Schema: tenant_1; Owner: lockstep
--

CREATE INDEX lockstep_ledger_claimed ON tenant_1.lockstep_ledger USING btree (version) WHERE (state = 'claimed'::text);


--
-- Name: lockstep_ledger_executed; Type: INDEX; Schema: tenant_1; Owner: lockstep
--

CREATE INDEX lockstep_ledger_executed ON tenant_1.lockstep_ledger USING btree (version) WHERE (state = 'executed'::text);


--
-- Name: lockstep_ledger_fence; Type: INDEX; Schema: tenant_1; Owner: lockstep
--

CREATE INDEX lockstep_ledger_fence ON tenant_1.lockstep_ledger USING btree (fence);


--
-- Name: users_by_fax; Type: INDEX; Schema: tenant_1; Owner: shop_owner
--

CREATE INDEX users_by_fax ON tenant_1.users USING btree (fax);


--
-- Name: users_by_phone; Type: INDEX; Schema: tenant_1; Owner: shop_owner
--

CREATE INDEX users_by_phone ON tenant_1.users USING btree (phone);


--
-- Name: lockstep_ledger_claimed; Type: INDEX; Schema: tenant_2; Owner: lockstep
--

CREATE INDEX lockstep_ledger_claimed ON tenant_2.lockstep_ledger USING btree (version) WHERE (state = 'claimed'::text);


--
-- Name: lockstep_ledger_executed; Type: INDEX; Schema: tenant_2; Owner: lockstep
--

CREATE INDEX lockstep_ledger_executed ON tenant_2.lockstep_ledger USING btree (version) WHERE (state = 'executed'::text);


--
-- Name: lockstep_ledger_fence; Type: INDEX; Schema: tenant_2; Owner: lockstep
--

CREATE INDEX lockstep_ledger_fence ON tenant_2.lockstep_ledger USING btree (fence);


--
-- Name: users_by_fax; Type: INDEX; Schema: tenant_2; Owner: shop_owner
--

CREATE INDEX users_by_fax ON tenant_2.users USING btree (fax);


--
-- Name: users_by_phone; Type: INDEX; Schema: tenant_2; Owner: shop_owner
--

CREATE INDEX users_by_phone ON tenant_2.users USING btree (phone);


--
-- Name: lockstep_ledger_claimed; Type: INDEX; Schema: tenant_3; Owner: lockstep
--

CREATE INDEX lockstep_ledger_claimed ON tenant_3.lockstep_ledger USING btree (version) WHERE (state = 'claimed'::text);


--
-- Name: lockstep_ledger_executed; Type: INDEX; Schema: tenant_3; Owner: lockstep
--

CREATE INDEX lockstep_ledger_executed ON tenant_3.lockstep_ledger USING btree (version) WHERE (state = 'executed'::text);


--
-- Name: lockstep_ledger_fence; Type: INDEX; Schema: tenant_3; Owner: lockstep
--

CREATE INDEX lockstep_ledger_fence ON tenant_3.lockstep_ledger USING btree (fence);


--
-- Name: users_by_fax; Type: INDEX; Schema: tenant_3; Owner: shop_owner
--

CREATE INDEX users_by_fax ON tenant_3.users USING btree (fax);


--
-- Name: users_by_phone; Type: INDEX; Schema: tenant_3; Owner: shop_owner
--

CREATE INDEX users_by_phone ON tenant_3.users USING btree (phone);


--
-- Name: lockstep_ledger_claimed; Type: INDEX; Schema: tenant_4; Owner: lockstep
--

CREATE INDEX lockstep_ledger_claimed ON tenant_4.lockstep_ledger USING btree (version) WHERE (state = 'claimed'::text);


--
-- Name: lockstep_ledger_executed; Type: INDEX; Schema: tenant_4; Owner: lockstep
--

CREATE INDEX lockstep_ledger_executed ON tenant_4.lockstep_ledger USING btree (version) WHERE (state = 'executed'::text);


--
-- Name: lockstep_ledger_fence; Type: INDEX; Schema: tenant_4; Owner: lockstep
--

CREATE INDEX lockstep_ledger_fence ON tenant_4.lockstep_ledger USING btree (fence);


--
-- Name: users_by_fax; Type: INDEX; Schema: tenant_4; Owner: shop_owner
--

CREATE INDEX users_by_fax ON tenant_4.users USING btree (fax);


--
-- Name: users_by_phone; Type: INDEX; Schema: tenant_4; Owner: shop_owner
--

CREATE INDEX users_by_phone ON tenant_4.users USING btree (phone);


--
-- Name: lockstep_ledger_claimed; Type: INDEX; Schema: tenant_5; Owner: lockstep
--

CREATE INDEX lockstep_ledger_claimed ON tenant_5.lockstep_ledger USING btree (version) WHERE (state = 'claimed'::text);


--
-- Name: lockstep_ledger_executed; Type: INDEX; Schema: tenant_5; Owner: lockstep
--

CREATE INDEX lockstep_ledger_executed ON tenant_5.lockstep_ledger USING btree (version) WHERE (state = 'executed'::text);


--
-- Name: lockstep_ledger_fence; Type: INDEX; Schema: tenant_5; Owner: lockstep
--

CREATE INDEX lockstep_ledger_fence ON tenant_5.lockstep_ledger USING btree (fence);


--
-- Name: users_by_fax; Type: INDEX; Schema: tenant_5; Owner: shop_owner
--

CREATE INDEX users_by_fax ON tenant_5.users USING btree (fax);


--
-- Name: users_by_phone; Type: INDEX; Schema: tenant_5; Owner: shop_owner
--

CREATE INDEX users_by_phone ON tenant_5.users USING btree (phone);


--
-- Name: lockstep_ledger_claimed; Type: INDEX; Schema: tenant_6; Owner: lockstep
--

CREATE INDEX lockstep_ledger_claimed ON tenant_6.lockstep_ledger USING btree (version) WHERE (state = 'claimed'::text);


--
-- Name: lockstep_ledger_executed; Type: INDEX; Schema: tenant_6; Owner: lockstep
--

CREATE INDEX lockstep_ledger_executed ON tenant_6.lockstep_ledger USING btree (version) WHERE (state = 'executed'::text);


--
-- Name: lockstep_ledger_fence; Type: INDEX; Schema: tenant_6; Owner: lockstep
--

CREATE INDEX lockstep_ledger_fence ON tenant_6.lockstep_ledger USING btree (fence);


--
-- Name: users_by_fax; Type: INDEX; Schema: tenant_6; Owner: shop_owner
--

CREATE INDEX users_by_fax ON tenant_6.users USING btree (fax);


--
-- Name: users_by_phone; Type: INDEX; Schema: tenant_6; Owner: shop_owner
--

CREATE INDEX users_by_phone ON tenant_6.users USING btree (phone);


--
-- Name: lockstep_ledger_claimed; Type: INDEX; Schema: tenant_7; Owner: lockstep
--

CREATE INDEX lockstep_ledger_claimed ON tenant_7.lockstep_ledger USING btree (version) WHERE (state = 'claimed'::text);


--
-- Name: lockstep_ledger_executed; Type: INDEX; Schema: tenant_7; Owner: lockstep
--

CREATE INDEX lockstep_ledger_executed ON tenant_7.lockstep_ledger USING btree (version) WHERE (state = 'executed'::text);


--
-- Name: lockstep_ledger_fence; Type: INDEX; Schema: tenant_7; Owner: lockstep
--

CREATE INDEX lockstep_ledger_fence ON tenant_7.lockstep_ledger USING btree (fence);


--
-- Name: users_by_fax; Type: INDEX; Schema: tenant_7; Owner: shop_owner
--

CREATE INDEX users_by_fax ON tenant_7.users USING btree (fax);


--
-- Name: users_by_phone; Type: INDEX; Schema: tenant_7; Owner: shop_owner
--

CREATE INDEX users_by_phone ON tenant_7.users USING btree (phone);


--
-- Name: lockstep_ledger_claimed; Type: INDEX; Schema: tenant_8; Owner: lockstep
--

CREATE INDEX lockstep_ledger_claimed ON tenant_8.lockstep_ledger USING btree (version) WHERE (state = 'claimed'::text);


--
-- Name: lockstep_ledger_executed; Type: INDEX; Schema: tenant_8; Owner: lockstep
--

CREATE INDEX lockstep_ledger_executed ON tenant_8.lockstep_ledger USING btree (version) WHERE (state = 'executed'::text);


--
-- Name: lockstep_ledger_fence; Type: INDEX; Schema: tenant_8; Owner: lockstep
--

CREATE INDEX lockstep_ledger_fence ON tenant_8.lockstep_ledger USING btree (fence);


--
-- Name: users_by_fax; Type: INDEX; Schema: tenant_8; Owner: shop_owner
--

CREATE INDEX users_by_fax ON tenant_8.users USING btree (fax);


--
-- Name: users_by_phone; Type: INDEX; Schema: tenant_8; Owner: shop_owner
--

CREATE INDEX users_by_phone ON tenant_8.users USING btree (phone);


--
-- Name: lockstep_ledger_claimed; Type: INDEX; Schema: tenant_9; Owner: lockstep
--

CREATE INDEX lockstep_ledger_claimed ON tenant_9.lockstep_ledger USING btree (version) WHERE (state = 'claimed'::text);


--
-- Name: lockstep_ledger_executed; Type: INDEX; Schema: tenant_9; Owner: lockstep
--

CREATE INDEX lockstep_ledger_executed ON tenant_9.lockstep_ledger USING btree (version) WHERE (state = 'executed'::text);


--
-- Name: lockstep_ledger_fence; Type: INDEX; Schema: tenant_9; Owner: lockstep
--

CREATE INDEX lockstep_ledger_fence ON tenant_9.lockstep_ledger USING btree (fence);


--
-- Name: users_by_fax; Type: INDEX; Schema: tenant_9; Owner: shop_owner
--

CREATE INDEX users_by_fax ON tenant_9.users USING btree (fax);


--
-- Name: users_by_phone; Type: INDEX; Schema: tenant_9; Owner: shop_owner
--

CREATE INDEX users_by_phone ON tenant_9.users USING btree (phone);


--
-- Name: ledger fence_never_goes_down; Type: TRIGGER; Schema: lockstep; Owner: lockstep
--

CREATE TRIGGER fence_never_goes_down BEFORE UPDATE ON lockstep.ledger FOR EACH ROW WHEN ((new.fence < old.fence)) EXECUTE FUNCTION lockstep.refuse_lower_fence();


--
-- Name: SCHEMA public; Type: ACL; Schema: -; Owner: pg_database_owner
--

GRANT CREATE ON SCHEMA public TO shop_owner;


--
-- Name: SCHEMA template; Type: ACL; Schema: -; Owner: shop_owner
--

GRANT USAGE ON SCHEMA template TO shop_app;


--
-- Name: SCHEMA tenant_1; Type: ACL; Schema: -; Owner: shop_owner
--

GRANT USAGE ON SCHEMA tenant_1 TO shop_app;


--
-- Name: SCHEMA tenant_2; Type: ACL; Schema: -; Owner: shop_owner
--

GRANT USAGE ON SCHEMA tenant_2 TO shop_app;


--
-- Name: SCHEMA tenant_3; Type: ACL; Schema: -; Owner: shop_owner
--

GRANT USAGE ON SCHEMA tenant_3 TO shop_app;


--
-- Name: SCHEMA tenant_4; Type: ACL; Schema: -; Owner: shop_owner
--

GRANT USAGE ON SCHEMA tenant_4 TO shop_app;


--
-- Name: SCHEMA tenant_5; Type: ACL; Schema: -; Owner: shop_owner
--

GRANT USAGE ON SCHEMA tenant_5 TO shop_app;


--
-- Name: SCHEMA tenant_6; Type: ACL; Schema: -; Owner: shop_owner
--

GRANT USAGE ON SCHEMA tenant_6 TO shop_app;


--
-- Name: SCHEMA tenant_7; Type: ACL; Schema: -; Owner: shop_owner
--

GRANT USAGE ON SCHEMA tenant_7 TO shop_app;


--
-- Name: SCHEMA tenant_8; Type: ACL; Schema: -; Owner: shop_owner
--

GRANT USAGE ON SCHEMA tenant_8 TO shop_app;


--
-- Name: SCHEMA tenant_9; Type: ACL; Schema: -; Owner: shop_owner
--

GRANT USAGE ON SCHEMA tenant_9 TO shop_app;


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
-- Name: TABLE users; Type: ACL; Schema: template; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE template.users TO shop_app;


--
-- Name: TABLE lockstep_ledger; Type: ACL; Schema: tenant_1; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_1.lockstep_ledger TO shop_owner;
GRANT SELECT ON TABLE tenant_1.lockstep_ledger TO shop_app;


--
-- Name: TABLE lockstep_meta; Type: ACL; Schema: tenant_1; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_1.lockstep_meta TO shop_owner;
GRANT SELECT ON TABLE tenant_1.lockstep_meta TO shop_app;


--
-- Name: TABLE users; Type: ACL; Schema: tenant_1; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE tenant_1.users TO shop_app;


--
-- Name: TABLE lockstep_ledger; Type: ACL; Schema: tenant_2; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_2.lockstep_ledger TO shop_owner;
GRANT SELECT ON TABLE tenant_2.lockstep_ledger TO shop_app;


--
-- Name: TABLE lockstep_meta; Type: ACL; Schema: tenant_2; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_2.lockstep_meta TO shop_owner;
GRANT SELECT ON TABLE tenant_2.lockstep_meta TO shop_app;


--
-- Name: TABLE users; Type: ACL; Schema: tenant_2; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE tenant_2.users TO shop_app;


--
-- Name: TABLE lockstep_ledger; Type: ACL; Schema: tenant_3; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_3.lockstep_ledger TO shop_owner;
GRANT SELECT ON TABLE tenant_3.lockstep_ledger TO shop_app;


--
-- Name: TABLE lockstep_meta; Type: ACL; Schema: tenant_3; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_3.lockstep_meta TO shop_owner;
GRANT SELECT ON TABLE tenant_3.lockstep_meta TO shop_app;


--
-- Name: TABLE users; Type: ACL; Schema: tenant_3; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE tenant_3.users TO shop_app;


--
-- Name: TABLE lockstep_ledger; Type: ACL; Schema: tenant_4; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_4.lockstep_ledger TO shop_owner;
GRANT SELECT ON TABLE tenant_4.lockstep_ledger TO shop_app;


--
-- Name: TABLE lockstep_meta; Type: ACL; Schema: tenant_4; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_4.lockstep_meta TO shop_owner;
GRANT SELECT ON TABLE tenant_4.lockstep_meta TO shop_app;


--
-- Name: TABLE users; Type: ACL; Schema: tenant_4; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE tenant_4.users TO shop_app;


--
-- Name: TABLE lockstep_ledger; Type: ACL; Schema: tenant_5; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_5.lockstep_ledger TO shop_owner;
GRANT SELECT ON TABLE tenant_5.lockstep_ledger TO shop_app;


--
-- Name: TABLE lockstep_meta; Type: ACL; Schema: tenant_5; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_5.lockstep_meta TO shop_owner;
GRANT SELECT ON TABLE tenant_5.lockstep_meta TO shop_app;


--
-- Name: TABLE users; Type: ACL; Schema: tenant_5; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE tenant_5.users TO shop_app;


--
-- Name: TABLE lockstep_ledger; Type: ACL; Schema: tenant_6; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_6.lockstep_ledger TO shop_owner;
GRANT SELECT ON TABLE tenant_6.lockstep_ledger TO shop_app;


--
-- Name: TABLE lockstep_meta; Type: ACL; Schema: tenant_6; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_6.lockstep_meta TO shop_owner;
GRANT SELECT ON TABLE tenant_6.lockstep_meta TO shop_app;


--
-- Name: TABLE users; Type: ACL; Schema: tenant_6; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE tenant_6.users TO shop_app;


--
-- Name: TABLE lockstep_ledger; Type: ACL; Schema: tenant_7; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_7.lockstep_ledger TO shop_owner;
GRANT SELECT ON TABLE tenant_7.lockstep_ledger TO shop_app;


--
-- Name: TABLE lockstep_meta; Type: ACL; Schema: tenant_7; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_7.lockstep_meta TO shop_owner;
GRANT SELECT ON TABLE tenant_7.lockstep_meta TO shop_app;


--
-- Name: TABLE users; Type: ACL; Schema: tenant_7; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE tenant_7.users TO shop_app;


--
-- Name: TABLE lockstep_ledger; Type: ACL; Schema: tenant_8; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_8.lockstep_ledger TO shop_owner;
GRANT SELECT ON TABLE tenant_8.lockstep_ledger TO shop_app;


--
-- Name: TABLE lockstep_meta; Type: ACL; Schema: tenant_8; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_8.lockstep_meta TO shop_owner;
GRANT SELECT ON TABLE tenant_8.lockstep_meta TO shop_app;


--
-- Name: TABLE users; Type: ACL; Schema: tenant_8; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE tenant_8.users TO shop_app;


--
-- Name: TABLE lockstep_ledger; Type: ACL; Schema: tenant_9; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_9.lockstep_ledger TO shop_owner;
GRANT SELECT ON TABLE tenant_9.lockstep_ledger TO shop_app;


--
-- Name: TABLE lockstep_meta; Type: ACL; Schema: tenant_9; Owner: lockstep
--

GRANT SELECT,REFERENCES ON TABLE tenant_9.lockstep_meta TO shop_owner;
GRANT SELECT ON TABLE tenant_9.lockstep_meta TO shop_app;


--
-- Name: TABLE users; Type: ACL; Schema: tenant_9; Owner: shop_owner
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE tenant_9.users TO shop_app;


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


