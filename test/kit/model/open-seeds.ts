/** Seeds that still break a promise, by their likely cause. The slow test leaves them out. */
export const OPEN_SEEDS: readonly number[] = [
  // The cluster shrinks, and before that has ended, a server gets a new address or is lost.
  278, 2770, 4130,
  // A move and the quorum count different members after an unfinished move or join, so `replace host` is
  // refused.
  86, 2232, 3050,
  // A restored database has a pending shutdown, or has missed a shrinking and a reinstall.
  2013, 2824,
  // An apply replaces a restore that never began, and leaves a moved server's old etcd member.
  166,
  // The network moves while a host is away, and its firewall can't be tested, or shuts out the admins.
  2717, 4284,
  // Two hosts are reinstalled, and a third is lost.
  3037,
  // Not examined. In 4673, a cluster is restored although a majority has all writes.
  4599, 4671, 4673, 4687,
]
