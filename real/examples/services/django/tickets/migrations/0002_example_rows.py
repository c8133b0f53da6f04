from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("tickets", "0001_initial")]
    operations = [
        # The second event has only one ticket left.
        migrations.RunSQL("insert into tickets_event (sold, capacity) values (0, 100), (99, 100)"),
        migrations.RunSQL("insert into tickets_seat (holder) values (''), (''), ('')"),
        migrations.RunSQL("insert into tickets_wallet (cents) values (1000), (1000)"),
    ]
