import type { ResolvedConfig } from '@drover/protocol'
import type { HostRow } from '../../store/hosts.ts'

/** Returns the name of a member's Node. */
export const nodeNameOfHost = (
  { node }: Pick<ResolvedConfig, 'node'>,
  { id, name }: Pick<HostRow, 'id' | 'name'>,
): string => node[id]?.name ?? name
