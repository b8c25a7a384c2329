import type { StoredFacts } from '../../store/hosts.ts'

type Facts = StoredFacts['value']['facts']

const textOf = (facts: Facts): string =>
  JSON.stringify({ ...facts, etcd: facts.etcd && { ...facts.etcd, raftIndex: 0 } })

/** Compares two reports of a host. etcd's raft index rises all the time and decides nothing, so it is ignored. */
export const isSameFacts = (a: Facts, b: Facts): boolean => a === b || textOf(a) === textOf(b)
