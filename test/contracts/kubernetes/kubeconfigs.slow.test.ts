// Personal kubeconfigs on a real API server, with Kubernetes's own signer and RBAC.
import { createHash, webcrypto, X509Certificate } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import {
  assembleKubeconfig,
  createKubeconfigKey,
  type IssuedKubeconfig,
  KUBECONFIG_MINUTES,
  type KubernetesRole,
  kubernetesUserOf,
  readKubeconfigId,
} from '@drover/protocol/kubeconfig'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { absolutePath } from '../../../packages/agent/src/host/path.ts'
import { readWithoutRevokedUsers } from '../../../packages/agent/src/steps/restore/without-revoked-users.ts'
import { startCluster, type TestCluster } from '../../kit/kubernetes/cluster.ts'
import { hasKubernetes } from '../../kit/kubernetes/programs.ts'
import { runTwice } from './run-twice.ts'

const BINDINGS = '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings'
const ACTIONS = ['list nodes', 'list pods', 'create deployments', 'create clusterrolebindings']
const EXPIRES_AT = 2_000_000_000_000

describe.runIf(hasKubernetes('personal kubeconfigs'))('personal kubeconfigs', () => {
  let cluster: TestCluster
  beforeAll(async () => void (cluster = await startCluster(['one'])))
  afterAll(() => cluster.stop())

  const issue = async (role: KubernetesRole, { minutes = 480, expiresAt = EXPIRES_AT } = {}) => {
    const one = cluster.hostOf('one')
    const key = await createKubeconfigKey(webcrypto.subtle, 'anna')
    const id = readKubeconfigId(key.request, 'anna') ?? ''
    const end = await runTwice(cluster, [`${BINDINGS}/drover-${id}`], () =>
      one.runStep('kubeconfig.issue', { role, csr: key.request, minutes, expiresAt }),
    )
    const { result } = end as unknown as { result: IssuedKubeconfig }
    const names = { server: `https://127.0.0.1:${String(cluster.port)}`, cluster: 'home' }
    const file = `${one.root}/${id}`
    writeFileSync(file, assembleKubeconfig(result, key, names))
    const allowed = async (): Promise<string[]> => {
      const answers = await Promise.all(
        ACTIONS.map((action) =>
          cluster.run('kubectl', [`--kubeconfig=${file}`, 'auth', 'can-i', ...action.split(' ')]),
        ),
      )
      for (const { stdout, stderr } of answers) expect(stdout || stderr).toMatch(/^(?:yes|no)/)
      return ACTIONS.filter((_, at) => answers[at]?.code === 0)
    }
    return { id, allowed, certificate: new X509Certificate(result.certificate) }
  }

  it.each([
    ['view', 2],
    ['edit', 3],
    ['admin', 4],
  ] as const)(
    'kubeconfig.issue gives kubectl the rights of the role %s, and no more',
    async (role, count) => {
      await expect.poll((await issue(role)).allowed).toEqual(ACTIONS.slice(0, count))
    },
  )

  it.each([KUBECONFIG_MINUTES.min, KUBECONFIG_MINUTES.everyday])(
    'Kubernetes signs a certificate for %i minutes',
    async (minutes) => {
      const { validFromDate, validToDate } = (await issue('view', { minutes })).certificate
      // The signer backdates a certificate by five minutes, and shortens a long one by as much.
      expect(Math.abs((Number(validToDate) - Number(validFromDate)) / 60_000 - minutes)).toBeLessThanOrEqual(
        5,
      )
    },
  )

  it('kubeconfig.revoke ends the rights of a revoked and an expired kubeconfig, and leaves a third', async () => {
    const revoked = await issue('edit')
    const expired = await issue('view', { expiresAt: EXPIRES_AT - 2 })
    const kept = await issue('view')
    const params = { remove: [revoked.id], expiredAt: EXPIRES_AT - 1, find: [kept.id, expired.id] }
    const end = await runTwice(cluster, [], () => cluster.hostOf('one').runStep('kubeconfig.revoke', params))
    expect(end).toMatchObject({ result: { missing: [expired.id] } })
    await expect.poll(revoked.allowed).toEqual([])
    await expect.poll(expired.allowed).toEqual([])
    expect(await kept.allowed()).toEqual(ACTIONS.slice(0, 2))
  })

  it('a revoked kubeconfig has no rights at any moment after the restore of an older snapshot', async () => {
    const revoked = await issue('edit')
    const kept = await issue('view')
    const { root, host } = cluster.hostOf('one')
    const saved = readFileSync(await cluster.takeSnapshot())
    writeFileSync(`${root}/etcd.db`, saved)
    const sha256 = createHash('sha256').update(saved).digest('hex')
    const params = {
      datastore: 'etcd',
      sha256,
      revokedUsers: [kubernetesUserOf('anna', revoked.id)],
    } as const
    writeFileSync(
      `${root}/etcd.db`,
      (await readWithoutRevokedUsers(host, params, absolutePath('/etcd.db'))) ?? saved,
    )
    await cluster.restoreSnapshot(`${root}/etcd.db`)
    await expect.poll(kept.allowed).toEqual(ACTIONS.slice(0, 2))
    expect(await revoked.allowed()).toEqual([])
  })
})
