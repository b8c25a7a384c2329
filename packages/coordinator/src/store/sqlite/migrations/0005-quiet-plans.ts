/** Adds an indexed flag for plans that change nothing, so that no plan has to be read to find out. */
export const NO_OP_PLANS_MIGRATION = `
ALTER TABLE forecast ADD COLUMN quiet INTEGER NOT NULL DEFAULT 0;
DROP INDEX forecasts_of_cluster;
CREATE INDEX forecasts_of_cluster ON forecast(cluster, created_at, approved_at, id, quiet);
`
