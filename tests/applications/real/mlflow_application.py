"""MLflow's tracking server, through its REST API. Its migrations are Alembic's."""

from application import Application
from install import TARGET, install_from_pypi
from processes import run

API = "/api/2.0/mlflow"
CREATE_TABLES = "import sys, mlflow; mlflow.MlflowClient(sys.argv[1]).search_experiments()"


def program(version, name):
    return TARGET / f"mlflow-{version}" / "bin" / name


class Mlflow(Application):
    name, old, new = "mlflow", "2.9", "3.1"
    hazards = (
        "absent_meanwhile",
        "approval",
        "key_action_starts",
        "new_key_blocks_deletes",
        "prepared_result_type",
        "prepared_select_all",
        "rollback_rewrites_narrower",
        "version_replaced",
        "violations_block_rollback",
        "violations_fail",
    )
    bookkeeping = ("SELECT version_num FROM alembic_version",)
    checks_schema_version = True
    init_options = ("--migrate-is-safe",)
    # Its migrations lie in its package, and its command cannot list them.
    project_keys = 'allow = ["sources_checked_elsewhere"]\n'
    stays_after_rollback = (
        "-    value character varying(5000)",
        "+    value text",
        "-    value character varying(5000)",
        "+    value character varying(8000)",
    )

    def install(self, version):
        install_from_pypi(f"mlflow-{version}")

    def set_up(self, url):
        run(program(self.old, "python"), "-c", CREATE_TABLES, url, cwd=self.folder)

    def migrate_command(self, version, url):
        return [program(version, "mlflow"), "db", "upgrade", url]

    def serve_command(self, version, url, port):
        # `mlflow server` starts the same command, but passes no signal on to it.
        settings = [f"_MLFLOW_SERVER_FILE_STORE={url}", f"_MLFLOW_SERVER_ARTIFACT_ROOT={self.folder / 'artifacts'}"]
        return ["env", *settings, program(version, "gunicorn"), "--preload", "--no-control-socket", f"--bind=127.0.0.1:{port}", "mlflow.server:app"]

    def write(self, client, text):
        def post(path, **body):
            return client.json("POST", f"{API}/{path}", body)

        pairs = [{"key": "text", "value": text}]
        experiment = post("experiments/create", name=text)["experiment_id"]
        run_id = post("runs/create", experiment_id=experiment, start_time=1)["run"]["info"]["run_id"]
        post("runs/log-batch", run_id=run_id, params=pairs, tags=pairs, metrics=[{"key": text, "value": 0.5, "timestamp": 1}])
        post("runs/log-inputs", run_id=run_id, datasets=[{"dataset": {"name": text, "digest": "1", "source_type": "code", "source": "{}"}}])
        post("registered-models/create", name=text)
        post("model-versions/create", name=text, source=f"runs:/{run_id}/model", run_id=run_id, tags=pairs)

        if client.version == self.new:
            # Logged models and traces have new tables.
            model = post("logged-models", experiment_id=experiment, name=text, params=pairs)["model"]["info"]["model_id"]
            assert client.json("GET", f"{API}/logged-models/{model}")["model"]["data"]["params"] == pairs, f"model {model} lost its parameters"
            trace = post("traces", experiment_id=experiment, timestamp_ms=1, tags=pairs)["trace_info"]["request_id"]
            assert pairs[0] in client.json("GET", f"{API}/traces/{trace}/info")["trace_info"]["tags"], f"trace {trace} lost its tag"
        return run_id

    def verify(self, client, key, text):
        pair = {"key": "text", "value": text}
        stored = client.json("GET", f"{API}/runs/get?run_id={key}")["run"]
        assert stored["data"]["params"] == [pair] and pair in stored["data"]["tags"], stored
        assert [(metric["key"], metric["value"]) for metric in stored["data"]["metrics"]] == [(text, 0.5)], stored
        assert [used["dataset"]["name"] for used in stored["inputs"]["dataset_inputs"]] == [text], stored

        model = client.json("GET", f"{API}/model-versions/get?name={text}&version=1")["model_version"]
        assert (model["run_id"], model["tags"]) == (key, [pair]), model
