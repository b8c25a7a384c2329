import type { CoordinatorRow } from '../../store/postgres/coordinators.ts'
import { defineFeatureState } from '../state/feature-state.ts'

/** One of the coordinators on this PostgreSQL database, as of the last poll. */
export type KnownCoordinator = CoordinatorRow & { readonly state: 'active' | 'standby' | 'offline' }

const OFFLINE_AFTER_MS = 10_000
const STATE_ORDER = ['active', 'standby', 'offline'] as const
const MAX_URLS = 16

/** The known coordinators by ID, with the active coordinator first. Empty on SQLite. */
export const knownCoordinatorsOf = defineFeatureState(() => new Map<string, KnownCoordinator>())

const stateOf = ({ id, isActive, ageMs }: CoordinatorRow, activeId: string | undefined) => {
  if (id === activeId) return 'active'
  return isActive || ageMs > OFFLINE_AFTER_MS ? 'offline' : 'standby'
}

/** Returns the coordinator that most recently reported itself as active. */
export const lastActiveOf = (rows: readonly CoordinatorRow[]): CoordinatorRow | undefined =>
  rows.filter(({ isActive }) => isActive).toSorted((a, b) => a.ageMs - b.ageMs)[0]

/** Adds each coordinator's state and sorts by it, with the active coordinator first. */
export const withStates = (
  rows: readonly CoordinatorRow[],
  activeId: string | undefined,
): readonly KnownCoordinator[] =>
  rows
    .map((row): KnownCoordinator => ({ ...row, state: stateOf(row, activeId) }))
    .toSorted((a, b) => STATE_ORDER.indexOf(a.state) - STATE_ORDER.indexOf(b.state))

export const urlsOf = (all: Iterable<Pick<CoordinatorRow, 'urls'>>): string[] =>
  [...new Set([...all].flatMap(({ urls }) => urls))].slice(0, MAX_URLS)
