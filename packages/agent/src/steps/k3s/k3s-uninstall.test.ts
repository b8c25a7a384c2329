import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { ClusterNameSchema, DROVER_LAYOUT, K3S_LAYOUT, type TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase, STEP_TEST_PARAMS } from '@drover/test/contracts/step/step-case.ts'
import { updateHostState, readHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { describe, expect, it } from 'vitest'

const fresh = createPreparedHostFactory()
const order = (place = 0): TypedOrder => orderForCase('k3s.uninstall', place)

describe('k3s.uninstall', () => {
  it("the k3s.uninstall step keeps the user's files in k3s's config directory and lists them", async () => {
    const root = await fresh('k3s.uninstall')
    writeFileSync(`${root}/etc/rancher/k3s/registries.yaml`, 'mirrors: {}\n')
    writeFileSync(`${root}/etc/rancher/k3s/config.yaml.d/90-mine.yaml`, 'debug: true\n')
    const end = await executeStepOnFakeHost({ root, order: order() })
    expect(end).toMatchObject({
      type: 'DONE',
      result: {
        kept: [
          '/etc/rancher/node/password',
          '/etc/rancher/k3s/registries.yaml',
          '/etc/rancher/k3s/config.yaml.d/90-mine.yaml',
        ],
      },
    })
    expect(readFileSync(`${root}/etc/rancher/k3s/config.yaml.d/90-mine.yaml`, 'utf8')).toBe('debug: true\n')
    expect(readHostState(root).iptables).toBe('*nat\n:OWN - [0:0]\n-A OWN -j ACCEPT\nCOMMIT\n')
  })

  it('a server that joins again keeps its volumes and images, and loses its tokens, CA keys and snapshots', async () => {
    const root = await fresh('k3s.uninstall')
    const data = `${root}/var/lib/rancher/k3s`
    const kept = ['storage/pvc-1_default_db/rows', 'agent/images/mine.tar', 'agent/containerd/lib/layer'].map(
      (path) => `${data}/${path}`,
    )
    const secret = [
      `${data}/server/token`,
      `${data}/server/tls/server-ca.key`,
      `${data}/agent/client-kubelet.key`,
      `${root}/etc/rancher/k3s/drover-server-token`,
      `${root}/var/lib/drover/snapshots/daily/etcd.db`,
    ]
    for (const path of [...kept, ...secret]) {
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, 'data')
    }
    const params = { role: 'server', cluster: STEP_TEST_PARAMS['k3s.uninstall'].cluster, rejoins: true }
    const end = await executeStepOnFakeHost({ root, order: { ...order(), params } as TypedOrder })
    expect(end).toMatchObject({ type: 'DONE' })
    expect([...kept, ...secret].filter((path) => existsSync(path))).toEqual(kept)
    expect(readdirSync(data).toSorted()).toEqual(['agent', 'storage'])
  })

  it("a removed server keeps only the snapshots that it is told to, and other clusters'", async () => {
    const root = await fresh('snapshot.tidy')
    const folder = root + DROVER_LAYOUT.snapshots
    const other = `${folder}/before-v1.35.1-k3s1-1/meta.json`
    writeFileSync(other, JSON.stringify({ ...JSON.parse(readFileSync(other, 'utf8')), cluster: 'other' }))
    for (const path of [`${folder}/incomplete`, root + K3S_LAYOUT.beforeDrover]) mkdirSync(path)
    const params = { ...STEP_TEST_PARAMS['k3s.uninstall'], role: 'server', keptSnapshots: ['first'] }
    const end = await executeStepOnFakeHost({ root, order: { ...order(9), params } as TypedOrder })
    expect(end).toHaveProperty('result.kept', expect.arrayContaining([`${DROVER_LAYOUT.snapshots}/first`]))
    expect(readdirSync(folder)).toEqual(['before-v1.35.1-k3s1-1', 'first'])
    expect(existsSync(root + K3S_LAYOUT.beforeDrover)).toBe(false)
  })

  it('with keepsBinary, the binary and its record stay while the rest of k3s is removed', async () => {
    const root = await fresh('k3s.uninstall')
    const params = { ...STEP_TEST_PARAMS['k3s.uninstall'], rejoins: true, keepsBinary: true }
    const end = await executeStepOnFakeHost({ root, order: { ...order(), params } as TypedOrder })
    expect(end).toMatchObject({ type: 'DONE' })
    const paths = [K3S_LAYOUT.binary, DROVER_LAYOUT.installed, DROVER_LAYOUT.claim, K3S_LAYOUT.dropIn]
    expect(paths.filter((path) => existsSync(`${root}${path}`))).toEqual(paths.slice(0, 2))
  })

  it('empties a data directory that is a mount point', async () => {
    const root = await fresh('k3s.uninstall')
    updateHostState(root, (state) => state.mounts.push('/var/lib/rancher/k3s'))
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({ type: 'DONE' })
    expect(existsSync(`${root}/var/lib/rancher/k3s`)).toBe(true)
    expect(existsSync(`${root}/var/lib/rancher/k3s/server`)).toBe(false)
  })

  it.each([
    ['of another cluster', '{"cluster":"other","incarnation":1,"seed":"h-aaaaaaaaaaaaaaaa"}'],
    ['that cannot be read', '{'],
  ])('the k3s.uninstall step refuses a host with a cluster membership record %s', async (_name, claim) => {
    const root = await fresh('k3s.uninstall')
    writeFileSync(`${root}/var/lib/drover/claim.json`, claim)
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'order.claim',
      undone: 'nothing-to-undo',
    })
    expect(ClusterNameSchema.parse('home')).toBe(STEP_TEST_PARAMS['k3s.uninstall'].cluster)
  })

  it('refuses a k3s that Drover did not install', async () => {
    const root = await fresh('binary.install')
    writeFileSync(`${root}/usr/local/bin/k3s`, 'k3s of somebody')
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.foreign',
    })
    rmSync(`${root}/usr/local/bin/k3s`)
    writeFileSync(`${root}/etc/systemd/system/k3s.service`, '[Service]\n')
    expect(await executeStepOnFakeHost({ root, order: order(1) })).toMatchObject({
      type: 'FAILED',
      code: 'k3s.foreign',
    })
  })

  it('succeeds when k3s is not installed, and removes a partial installation', async () => {
    const root = await fresh('binary.install')
    expect(await executeStepOnFakeHost({ root, order: order() })).toMatchObject({
      type: 'DONE',
      result: { removed: [], kept: [] },
    })
    const half = await fresh('k3s.config')
    expect(await executeStepOnFakeHost({ root: half, order: order() })).toMatchObject({ type: 'DONE' })
    expect(existsSync(`${half}/usr/local/bin/k3s`)).toBe(false)
    expect(existsSync(`${half}/usr/local/bin/kubectl`)).toBe(false)
  })

  it('fails and lists the leftovers when something cannot be removed', async () => {
    const root = await fresh('k3s.uninstall')
    const host = withHostOverrides(fakeHostAt(root), { kernel: { kill: async () => undefined } })
    const end = await executeStepOnFakeHost({ root, order: order(), host })
    expect(end).toMatchObject({ type: 'FAILED', code: 'k3s.leftovers', undone: 'irreversible' })
    expect('message' in end ? end.message : '').toContain('process 4000')
  })
})
