import pytest
from cluster import ADMIN_TOKEN, Cluster
from lockstep import CallError, Tenants


def test_an_existing_tenant_is_not_new_and_a_new_one_needs_a_template(cluster: Cluster) -> None:
    tenants = Tenants(endpoints=cluster.endpoints, token=ADMIN_TOKEN)
    assert tenants.create("shard-1") is False
    with pytest.raises(CallError, match="tenant_template") as caught:
        tenants.create("tenant_a")
    assert caught.value.reason == "NOT_CREATED"
