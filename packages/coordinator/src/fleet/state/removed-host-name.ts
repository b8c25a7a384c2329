import type { HostRow } from '../../store/hosts.ts'

/** The name under which a removed host is stored, so that its own name is free again. */
export const removedHostName = ({ id, name }: Pick<HostRow, 'id' | 'name'>): string =>
  `${name.slice(0, 40)}-gone-${id.slice(2, 10)}`
