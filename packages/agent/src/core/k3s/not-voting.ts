import { type EtcdFact, saysItVotes } from '@drover/protocol'

/** Returns why a host's etcd member doesn't count as a healthy voter, or null if it does. */
export const notVoting = (told: EtcdFact | null): string | null => {
  if (told === null) return "its etcd isn't responding yet"
  if (told.member === 'learner') return 'its etcd member is still a learner, not a voter'
  if (told.leader === null) return "its etcd member doesn't know a leader"
  return saysItVotes(told) ? null : "its etcd member reports that it's unhealthy"
}
