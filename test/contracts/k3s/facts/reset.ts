import { expect } from 'vitest'
import type { Host } from '../../../lab/host.ts'
import { findEtcdMemberOfHost, readEtcdMembers, waitForVoter } from '../etcd-members.ts'
import { configureEtcdServer, type EtcdCheckGroup, type EtcdCheck, type EtcdTestHosts } from '../etcd-site.ts'
import { findSubstringsInOrder } from '../find-in-order.ts'
import { writeK3sConfigFile } from '../install.ts'
import { saveSnapshot } from '../save-snapshot.ts'
import { resetK3sHost, runK3sOnce } from '../run-k3s-once.ts'
import { pollUntil } from '../poll.ts'

const TIMEOUT_MS = 180_000
const SERVER = '/var/lib/rancher/k3s/server'
const SNAPSHOT_FILE = '/root/kept.db'

const prepare = async ({ first }: EtcdTestHosts): Promise<void> => {
  await resetK3sHost(first)
  await configureEtcdServer(first, 'cluster-init: true')
  await first.must('systemctl start k3s', { timeoutMs: TIMEOUT_MS })
  await first.must('kubectl create configmap contract-kept -n default --from-literal=a=b')
  await saveSnapshot(first, SNAPSHOT_FILE)
  await first.must('kubectl delete configmap contract-kept -n default')
  await first.must(`cp ${SERVER}/db/etcd/name /root/name-before; systemctl stop k3s`)
}

const reset = (host: Host, more: string) =>
  runK3sOnce(host, { args: `server --cluster-reset ${more}`, until: 'its end' })
const restorePath = (path: string): string => `--cluster-reset-restore-path=${path}`

const refusals: EtcdCheck = {
  name: 'a reset exits with code 1 for a server option, a missing path, a truncated snapshot or a missing token file',
  check: async ({ first }) => {
    const failureLog = async (more: string): Promise<string> => {
      const { code, text } = await reset(first, more)
      expect(code).toBe(1)
      return text
    }
    expect(await failureLog('--server=https://192.0.2.1:6443')).toContain(
      'cannot perform cluster-reset while server URL is set - remove server from configuration before resetting',
    )
    expect(await failureLog(restorePath('/nosuch'))).toContain('etcd: snapshot path does not exist: /nosuch')
    await first.must(`head -c 20001 ${SNAPSHOT_FILE} > /root/cut.db`)
    expect(await failureLog(restorePath('/root/cut.db'))).toMatch(/level=fatal.*snapshot missing hash/)
    await first.must(`mv ${SERVER}/token /root/own-token`)
    expect(await failureLog(restorePath(SNAPSHOT_FILE))).toContain(
      `${SERVER}/token does not exist, please pass --token to complete the restoration`,
    )
    await first.must(`mv /root/own-token ${SERVER}/token`)
    expect(
      (await runK3sOnce(first, { args: `server ${restorePath(SNAPSHOT_FILE)}`, until: 'its end' })).text,
    ).toContain('invalid flag use; --cluster-reset required with --cluster-reset-restore-path')
  },
}

const LOG_LINES = [
  'Starting etcd for new cluster, cluster-reset=true',
  'Cluster reset: backing up certificates directory to',
  'Managed etcd cluster membership has been reset, restart without --cluster-reset flag now',
]

const restored: EtcdCheck = {
  name: 'a reset from a snapshot creates a one-member cluster in an empty folder and exits with 0; an empty --server= overrides config.yaml',
  check: async ({ first }) => {
    await first.must(`rm -rf ${SERVER}/db.aside; mv ${SERVER}/db ${SERVER}/db.aside`)
    await configureEtcdServer(first, 'server: https://192.0.2.1:6443')
    const { code, text } = await reset(first, `--server= ${restorePath(SNAPSHOT_FILE)}`)
    expect(code).toBe(0)
    expect(LOG_LINES.filter((words) => text.includes(words))).toEqual(LOG_LINES)
    await first.must(
      `test -f ${SERVER}/db/reset-flag && test -d ${SERVER}/db/etcd/member/wal && ls -d ${SERVER}/db/etcd-old-* ${SERVER}/tls-[0-9]*`,
    )
    expect(await first.must(`cat ${SERVER}/db/etcd/name`)).not.toBe(await first.must('cat /root/name-before'))
  },
}

const again: EtcdCheck = {
  name: 'a second reset without a snapshot is refused',
  check: async ({ first }) => {
    const { code, text } = await reset(first, '--server=')
    expect(code).toBe(1)
    expect(text).toContain(
      'Managed etcd cluster membership was previously reset, please remove the cluster-reset flag and start k3s normally',
    )
  },
}

const goesOn: EtcdCheck = {
  name: "the next start runs as the only member with the snapshot's data, ignores the server option and removes reset-flag",
  check: async ({ first }) => {
    await first.must('systemctl start k3s', { timeoutMs: TIMEOUT_MS })
    await waitForVoter(first, first)
    expect(await readEtcdMembers(first)).toHaveLength(1)
    expect(findEtcdMemberOfHost(await readEtcdMembers(first), first)?.peerURLs).toEqual([
      `https://${first.address}:2380`,
    ])
    await pollUntil(
      'the config map',
      async () =>
        (await first.exec(['kubectl', 'get', 'configmap', 'contract-kept', '-n', 'default'])).code === 0,
    )
    await pollUntil(
      'the flag is gone',
      async () => (await first.exec(['test', '-e', `${SERVER}/db/reset-flag`])).code === 1,
    )
  },
}

const otherToken: EtcdCheck = {
  name: 'a snapshot that was taken with another token is refused',
  check: async ({ first }) => {
    await first.must(`systemctl stop k3s; rm -rf ${SERVER}/db`)
    await writeK3sConfigFile(first, 'server-token', 'another-secret\n')
    const { code, text } = await reset(first, `--server= ${restorePath(SNAPSHOT_FILE)}`)
    expect(code).toBe(1)
    expect(findSubstringsInOrder(text, ['encrypted with different token'])).toHaveLength(1)
  },
}

/** Checks restoring a cluster from a snapshot with `--cluster-reset`. */
export const clusterResetChecks: EtcdCheckGroup = {
  title: 'restoring etcd from a snapshot',
  prepare,
  facts: [refusals, restored, again, goesOn, otherToken],
}
