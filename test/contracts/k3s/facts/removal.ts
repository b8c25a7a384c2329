import { expect } from 'vitest'
import { findEtcdMemberOfHost, readEtcdMembers, waitForVoter } from '../etcd-members.ts'
import { readK3sActiveState, type EtcdCheckGroup, type EtcdCheck } from '../etcd-site.ts'
import { pollUntil } from '../poll.ts'

const TIMEOUT_MS = 180_000
const FOLDER = '/var/lib/rancher/k3s/server/db/etcd'

const removed: EtcdCheck = {
  name: "deleting a running server's Node removes its member; its etcd logs that and leaves a tombstone, and its unit stays active",
  check: async ({ first, third }) => {
    expect(await first.must(`kubectl delete node ${third.name}`)).toMatch(/deleted/)
    await pollUntil(
      'the member is gone',
      async () => findEtcdMemberOfHost(await readEtcdMembers(first), third) === undefined,
      TIMEOUT_MS,
    )
    const logLine =
      'msg="This node has been removed from the cluster - please restart k3s to rejoin the cluster"'
    await pollUntil('the words', async () => (await third.journal('k3s')).includes(logLine), TIMEOUT_MS)
    await third.must(`test -f ${FOLDER}/tombstone`)
    expect(await readK3sActiveState(third)).toBe('active')
  },
}

const rejoined: EtcdCheck = {
  name: 'restarted with the server option, it joins as a new member and moves its old data away',
  check: async ({ first, third }) => {
    const name = await third.must(`cat ${FOLDER}/name`)
    await third.must('systemctl restart k3s', { timeoutMs: TIMEOUT_MS })
    expect((await waitForVoter(first, third)).name).not.toBe(name)
    expect(await third.journal('k3s')).toContain(
      'msg="tombstone file has been detected, removing ${datadir}/server/db to rejoin the cluster"',
    )
    await third.must('ls -d /var/lib/rancher/k3s/server/db/etcd-backup-*')
  },
}

/** Checks what happens to a server after its etcd member is removed. */
export const etcdMemberRemovalChecks: EtcdCheckGroup = {
  title: 'member removal',
  facts: [removed, rejoined],
}
