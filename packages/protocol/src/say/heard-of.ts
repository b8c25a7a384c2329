import type { Live, LiveHost } from '../resources/live.ts'

/** For how many ms a Drover agent may be away before it counts as silent. */
export const SILENT_AFTER = 45_000

/** True once a host has been away for that long, and has had that long to find a coordinator that started. */
export const isSilent = (
  { silentSince }: LiveHost,
  { startedAt }: Pick<Live, 'startedAt'>,
  now: number,
): boolean => silentSince !== null && now - Math.max(silentSince, startedAt) >= SILENT_AFTER

/** What others say of a host whose Drover agent is away. */
export const heardOf = ({ others: { node, reached }, cluster }: LiveHost): string => {
  if (cluster === null) return 'silent'
  if (reached === false) return node === 'notReady' ? 'down' : "silent; the other servers can't reach it"
  if (node === 'notReady') return "silent; its Node isn't Ready"
  return node === 'ready' || reached === true ? 'silent; k3s is still running' : 'silent; k3s state unknown'
}

/** True for a host whose own Drover agent says that k3s should run there, and doesn't. */
export const hasFailed = ({ silentSince, cluster, k3s, does, fatal }: LiveHost): boolean =>
  silentSince === null &&
  cluster !== null &&
  does === null &&
  (k3s === 'failed' || k3s === 'stopped' || fatal !== null)
