"""Creates the users, a parent page for each release, and rows for the data migrations to convert."""

from django.contrib.auth.models import Group, User
from wagtail.contrib.search_promotions.models import SearchPromotion
from wagtail.log_actions import log
from wagtail.models import Page
from wagtail.search.models import Query

User.objects.create_superuser("admin")
User.objects.create_user("moderator").groups.add(Group.objects.get(name="Moderators"))

home = Page.objects.get(slug="home")
for slug in ("old", "new"):
    home.add_child(instance=Page(title=slug, slug=slug))

log(home, "wagtail.revert", data={"revision": {"id": 1, "created": "02 Jan 2020 03:04"}})

query = Query.get("seeded")
query.add_hit()
SearchPromotion.objects.create(query=query, page=home)
