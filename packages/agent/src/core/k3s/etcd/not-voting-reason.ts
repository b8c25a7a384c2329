import { type EtcdFact, isVotingByOwnReport } from '@drover/protocol'

/** Returns why a host's etcd member doesn't count as a healthy voter, or null if it does. */
export const notVotingReason = (etcd: EtcdFact | null): string | null => {
  if (etcd === null) return "its etcd isn't responding yet"
  if (etcd.member === 'learner') return 'its etcd member is still a learner, not a voter'
  if (etcd.leader === null) return "its etcd member doesn't know a leader"
  return isVotingByOwnReport(etcd) ? null : "its etcd member reports that it's unhealthy"
}
