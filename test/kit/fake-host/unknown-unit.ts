import type { UnitState } from '@drover/agent'

/** The state that systemd reports for a unit that doesn't exist. */
export const UNKNOWN_UNIT_STATE: UnitState = {
  load: 'not-found',
  active: 'inactive',
  sub: 'dead',
  enabled: false,
  restarts: 0,
  invocation: '',
  stale: false,
}
