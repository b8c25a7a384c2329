import { type ExistingK3s, type Finding, remedyFor, CAPABILITY_FLOOR } from '@drover/protocol'
import { fromUtf8 } from '@drover/protocol/node'
import { unmanagedK3sAgent } from '@drover/test/kit/builders/existing-k3s.ts'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, describe, expect, it } from 'vitest'
import { setNamedSecret } from '../../clusters/named-secrets.ts'
import { resolveOrderSecret } from '../../hosts/orders/secrets/order-secret.ts'
import { commit } from '../../fleet/commit.ts'
import { runTask } from '../../fleet/task-runner.ts'
import { COMPARE_TOKENS_TASK } from '../../hosts/orders/secrets/shared-token.ts'
import { writeArtifact } from '../../store/artifacts.ts'
import { clusterSecretId, deleteClusterSecrets, readClusterSecrets } from '../../store/cluster-secrets.ts'
import { readSecret, readSecretIds } from '../../store/secrets.ts'

const SHA = 'a'.repeat(64)
const EXISTING: ExistingK3s = {
  role: 'server',
  version: 'v1.36.2+k3s1',
  sha256: SHA,
  datastore: 'sqlite',
  ca: 'c'.repeat(64),
  node: 'node-1',
  ip: '10.0.0.11',
  flags: { disable: ['traefik'], 'write-kubeconfig-mode': ['600'] },
  nodes: ['node-1'],
  managers: [],
  files: [],
}

const fixture = useSite()

/** Makes a host report this existing k3s installation. */
const report = async (at: 0 | 1, existing: ExistingK3s): Promise<void> => {
  const { coordinator, site } = fixture
  const host = site.hosts[at]
  const known = coordinator.context.state.hosts.get(host.id)?.inventory.sections.state
  const session = coordinator.hub.session(host.id)
  if (session === undefined || known === undefined) throw new Error('the host is not there')
  const state = { ...known, foreignK3s: ['/usr/local/bin/k3s'], existing }
  await coordinator.handlers.inventory(
    session,
    { ageMs: { state: 0 }, sections: { state } },
    { id: 'i', waitedMs: 0 },
  )
}

const specOf = (...from: readonly string[]): Promise<TestResponse> =>
  callApi(fixture.coordinator, 'POST /api/v1/clusters/home/adoption', {
    token: fixture.admin,
    body: { from },
  })
const planOf = (spec: unknown, query = '?adopt=yes'): Promise<TestResponse> =>
  callApi(fixture.coordinator, `POST /api/v1/clusters/home/forecast${query}`, {
    token: fixture.admin,
    body: { spec },
  })
const kindsOf = ({ json }: TestResponse): readonly string[] =>
  (json['phases'] as readonly { lines: readonly { kind: string }[] }[]).flatMap(({ lines }) =>
    lines.map(({ kind }) => kind),
  )

describe("adopting a k3s that Drover didn't install", () => {
  beforeEach(() =>
    // Cache the binary's hash, so that planning doesn't have to look it up.
    writeArtifact(fixture.coordinator.context.db, {
      sha256: SHA,
      kind: 'k3s',
      name: 'k3s',
      version: 'v1.36.2+k3s1',
      arch: 'amd64',
      size: 1,
      addedAt: 1,
    }),
  )

  it.each<[string, Partial<ExistingK3s>, string[]]>([
    ['agents have the server token', {}, ['server-token']],
    ['a token was readable by all', { exposed: ['/etc/default/k3s'] }, ['server-token', 'agent-token']],
  ])('if %s, the cluster needs attention until the advised rotations', async (_, more, tokens) => {
    await report(0, { ...EXISTING, nodes: ['node-1', 'node-2'], ...more })
    await report(1, { ...unmanagedK3sAgent, node: 'node-2' })
    const { json } = await specOf('node-1', 'node-2')
    expect(await fixture.approve(await planOf(json['spec']))).toMatchObject({ status: 201 })
    await fixture.until('done')
    await runTask(fixture.coordinator.context, COMPARE_TOKENS_TASK)
    const options = { token: fixture.admin }
    const advice = async (): Promise<readonly string[]> => {
      const { json: cluster } = await callApi(fixture.coordinator, 'GET /api/v1/clusters/home', options)
      return (cluster['findings'] as Finding[])
        .filter(({ level, said }) => level === 'asks' && said.code.startsWith('finding.token-'))
        .map(({ said }) => remedyFor(said) ?? '')
    }
    for (const what of tokens) {
      expect(await advice()).toEqual([`run drover rotate ${what} home; pods keep running`])
      await fixture.approve(
        await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/rotation', {
          ...options,
          body: { what },
        }),
      )
      await fixture.until('done')
    }
    expect(await advice()).toEqual([])
  })

  it('an existing k3s cluster is adopted with the generated spec and released again, without a restart', async () => {
    await report(0, EXISTING)
    const { json } = await specOf('node-1')
    expect(json['spec']).toMatchInlineSnapshot(`
      "# yaml-language-server: $schema=./drover-spec.schema.json
      # What ran on node-1 when Drover took it over.
      # From now on this is the spec of cluster home: keep it, change it, apply it.

      cluster: home
      k3s:
        version: v1.36.2+k3s1
      servers:
        names: [node-1]
      network:
        # the network that the Nodes have their addresses in; new hosts get theirs there
        node: 10.0.0.0/24
        standalone: false
      options:
        disable: [traefik]
        write-kubeconfig-mode: "600"
      # an adoption restarts no pod or k3s, and closes no port. Delete the lines with false to get these protections
      reserveMemory: false
      shutdownGraceSeconds: false
      "
    `)
    const plan = await planOf(json['spec'])
    expect(kindsOf(plan)).toEqual(['k3s.adopt', 'schedule.set'])
    expect(await fixture.approve(plan)).toMatchObject({ status: 201 })
    await fixture.until('done')
    expect(fixture.ledger()).toEqual(['node-1 k3s.adopt', 'node-1 schedule.set'])
    expect((await planOf(json['spec'], '')).json).toMatchObject({ quiet: true, findings: [] })

    const release = await callApi(fixture.coordinator, 'POST /api/v1/clusters/home/deletion', {
      token: fixture.admin,
      body: { confirm: 'home', release: true },
    })
    expect(kindsOf(release)).toEqual(['k3s.release'])
    expect(await fixture.approve(release)).toMatchObject({ status: 201 })
    await fixture.until('done')
    expect(fixture.ledger().slice(2)).toEqual(['node-1 k3s.release'])
    expect(fixture.coordinator.context.state.clusters.size).toBe(0)
  })

  it("a registry's password becomes a named secret that nobody has to set", async () => {
    const content = '{"configs":{"r.example.org":{"auth":{"username":"me","password":"${secret:login}"}}}}'
    const files = [{ path: '/etc/rancher/k3s/registries.yaml', option: 'registries', content }]
    await report(0, { ...EXISTING, files, secrets: ['login'] })
    const { json } = await specOf('node-1')
    const plan = await planOf(json['spec'])
    expect(kindsOf(plan)).toEqual(['k3s.adopt', 'schedule.set'])
    expect(await fixture.approve(plan)).toMatchObject({ status: 201 })
    await fixture.until('done')
    const { db, keys } = fixture.coordinator.context
    const id = clusterSecretId({ cluster: 'home', name: 'login', revision: 1 })
    expect(fromUtf8(await readSecret(db, id, keys.kek))).toBe(`login of ${fixture.site.hosts[0].id}`)
    expect((await planOf(json['spec'], '')).json).toMatchObject({ quiet: true, findings: [] })
  })

  it('each host keeps its own value of a secret, until that secret is set', async () => {
    const content = '{"configs":{"r.example.org":{"auth":{"username":"me","password":"${secret:login}"}}}}'
    const files = [{ path: '/etc/rancher/k3s/registries.yaml', option: 'registries', content }]
    await report(0, { ...EXISTING, nodes: ['node-1', 'node-2'], files, secrets: ['login'] })
    await report(1, { ...unmanagedK3sAgent, node: 'node-2', files, secrets: ['login'] })
    await fixture.approve(await planOf((await specOf('node-1', 'node-2')).json['spec']))
    await fixture.until('done')
    const { context } = fixture.coordinator
    const deliver = (revision: number) =>
      Array.fromAsync([...fixture.site.hosts.map(({ id }) => id), 'h-new'], async (host) => {
        const action = { kind: 'k3s.config', host, params: { secrets: { login: revision } } } as never
        const name = 'named:login'
        return fromUtf8(await resolveOrderSecret(context, { cluster: 'home', order: '', action, name }))
      })
    const [first = '', second] = fixture.site.hosts.map(({ id }) => `login of ${id}`)
    expect(await deliver(1)).toEqual([first, second, first])
    await setNamedSecret(context, { cluster: 'home', name: 'login', value: first, role: 'admin' })
    expect(await deliver(2)).toEqual([first, first, first])
    await deleteClusterSecrets(context.db, await readClusterSecrets(context.db, 'home'))
    expect((await readSecretIds(context.db)).filter((id) => id.includes('login'))).toEqual([])
  })

  it('the plan asks for an S3 key that its host cannot read', async () => {
    await report(0, { ...EXISTING, flags: { 'etcd-s3': ['true'], 'etcd-s3-secret-key': ['********'] } })
    expect((await planOf((await specOf('node-1')).json['spec'])).text).toContain(
      'drover secret set s3-secret-key',
    )
  })

  it('adopting a k3s cluster is refused if the Drover agent is too old to read the k3s settings', async () => {
    await report(0, EXISTING)
    const { json } = await specOf('node-1')
    const { context } = fixture.coordinator
    const host = context.state.hosts.get(fixture.site.hosts[0].id)
    if (host === undefined) throw new Error('the host is not there')
    await commit(context, { hosts: [{ ...host, capability: CAPABILITY_FLOOR - 1 }] })
    expect((await specOf('node-1')).text).toContain('the Drover agent on node-1 is older than 0.41.0')
    const plan = await planOf(json['spec'])
    expect(plan.text).toContain('finding.old-agents')
    expect((await fixture.approve(plan)).status).toBeGreaterThanOrEqual(400)
    expect(fixture.ledger()).toEqual([])
  })

  it("a plan without adopt=yes reports a k3s installation that Drover doesn't manage", async () => {
    await report(0, EXISTING)
    const { json } = await specOf('node-1')
    expect((await planOf(json['spec'], '')).text).toContain('finding.foreign-k3s')
  })

  it('adopting a k3s cluster is refused with an unknown host, a host without k3s, or no server', async () => {
    await report(1, { ...EXISTING, role: 'agent', node: 'node-2' })
    expect(await specOf('node-1', 'node-2')).toMatchObject({ status: 409, json: { code: 'k3s.adopt' } })
    expect((await specOf('node-2')).text).toContain('none of these hosts is a server')
    expect(await specOf('nobody')).toMatchObject({ status: 404 })
  })
})
