"""Creates the tables of DBOS."""

from dbos import DBOS

DBOS(config={"name": "shop", "system_database_url": "postgresql://postgres:example@127.0.0.1:5432/shop"})
DBOS.launch()
DBOS.destroy()
