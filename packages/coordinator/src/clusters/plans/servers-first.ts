import { compareNames } from '@drover/protocol'

type Member = { readonly host: string; readonly role: 'server' | 'agent' }

const rank = { server: 0, agent: 1 } as const

/** Sorts members for display: servers first, then by name, comparing numbers in names by value. */
export const serversFirst = (a: Member, b: Member): number =>
  rank[a.role] - rank[b.role] || compareNames(a.host, b.host)
