import type { TemplateBox } from '../templates/resources.ts'

const withGoal = (actual: string, goal: string): string =>
  actual === goal ? goal : `${actual} (goal: ${goal})`

/** Lists the k3s releases that hosts run, or ran when they last reported. */
export const formatRunningVersions = (hosts: readonly { readonly version: string | null }[]): string =>
  [...new Set(hosts.flatMap(({ version }) => version ?? []))].toSorted().join(' and ') || 'none yet'

/** Formats the releases that a cluster's hosts run, and beside them the spec's, if that differs. */
export const formatClusterVersion = (
  hosts: Parameters<typeof formatRunningVersions>[0],
  goal = '?',
): string => withGoal(formatRunningVersions(hosts), goal)

/** Formats the revision that a box has, and beside it the one that it is to reach, if that differs. */
export const formatBoxRevision = ({
  revision,
  applied = revision,
  target,
}: Pick<TemplateBox, 'revision' | 'applied' | 'target'>): string | null =>
  revision === null ? null : withGoal(String(applied ?? 'none yet'), String(target ?? revision))
