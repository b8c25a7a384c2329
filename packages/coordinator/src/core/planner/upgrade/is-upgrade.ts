import type { Member } from '../cluster-state/members.ts'

/** True if the host's next k3s start will use a different version than it last ran. */
export const hasPendingVersionChange = ({ own: { k3s, binary } }: Pick<Member, 'own'>): boolean =>
  k3s?.runs !== undefined && binary !== null && k3s.runs !== binary.version
