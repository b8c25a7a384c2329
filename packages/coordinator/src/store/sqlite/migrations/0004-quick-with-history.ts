/**
 * Adds indexes for listing and pruning history, and each run's step count so that its plan needn't be read.
 * The count stays null if an older version compressed the plan.
 */
export const HISTORY_INDEXES_MIGRATION = `
ALTER TABLE run ADD COLUMN planned INTEGER;
UPDATE run SET planned = (
  SELECT coalesce(sum(json_array_length(phase.value, '$.lines')), 0)
  FROM forecast, json_each(CAST(forecast.bytes AS TEXT), '$.phases') AS phase WHERE forecast.id = run.forecast_id
) WHERE (SELECT substr(bytes, 1, 1) FROM forecast WHERE id = run.forecast_id) = x'7B';
CREATE INDEX forecasts_of_cluster ON forecast(cluster, created_at, approved_at, id);
CREATE INDEX forecasts_not_approved ON forecast(created_at) WHERE approved_at IS NULL;
CREATE INDEX run_of_forecast ON run(forecast_id);
CREATE INDEX runs_of_cluster ON run(cluster, ended_at);
CREATE INDEX runs_by_start ON run(started_at);
CREATE INDEX runs_by_end ON run(ended_at);
CREATE INDEX orders_by_end ON orders(ended_at);
CREATE INDEX upkeep_by_end ON orders(ended_at) WHERE run_id IS NULL AND signature <> x'';
CREATE INDEX requests_by_time ON request(asked_at);
CREATE INDEX open_requests ON request(cluster) WHERE state = 'open';
CREATE INDEX answers_by_time ON request(asked_at) WHERE answer IS NOT NULL;
CREATE INDEX replays_by_time ON idempotency(at);
`
