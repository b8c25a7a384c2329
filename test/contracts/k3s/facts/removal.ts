import { expect } from 'vitest'
import { findHostMember, readEtcdMembers, waitForVoter } from '../etcd-members.ts'
import { readK3sActiveState, type EtcdChapter, type EtcdFact } from '../etcd-site.ts'
import { pollUntil } from '../poll.ts'

const TIMEOUT_MS = 180_000
const FOLDER = '/var/lib/rancher/k3s/server/db/etcd'

const removed: EtcdFact = {
  name: 'the Node of a running server is deleted: its member is gone, its etcd says so and leaves a tombstone, its unit stays active',
  check: async ({ first, third }) => {
    expect(await first.must(`kubectl delete node ${third.name}`)).toMatch(/deleted/)
    await pollUntil(
      'the member is gone',
      async () => findHostMember(await readEtcdMembers(first), third) === undefined,
      TIMEOUT_MS,
    )
    const logLine =
      'msg="This node has been removed from the cluster - please restart k3s to rejoin the cluster"'
    await pollUntil('the words', async () => (await third.journal('k3s')).includes(logLine), TIMEOUT_MS)
    await third.must(`test -f ${FOLDER}/tombstone`)
    expect(await readK3sActiveState(third)).toBe('active')
  },
}

const rejoined: EtcdFact = {
  name: 'started again with server: it joins as a new member, and its old data are set aside',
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
export const memberRemovalChapter: EtcdChapter = {
  title: 'a member that is removed',
  facts: [removed, rejoined],
}
