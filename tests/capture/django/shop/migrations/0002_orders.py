from django.db import migrations, models
from django.utils import timezone


class Migration(migrations.Migration):
    dependencies = (("shop", "0001_initial"),)
    operations = (
        migrations.CreateModel(
            "Order",
            [("id", models.AutoField(primary_key=True)), ("customer", models.ForeignKey("Customer", models.CASCADE))],
        ),
        migrations.AddField("Order", "placed", models.DateTimeField(default=timezone.now)),
        migrations.AddField("Customer", "note", models.CharField(max_length=80, null=True)),
        migrations.RenameModel("Tag", "Label"),
    )
