import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  ClusterNameSchema,
  type Snapshot,
  SnapshotSchema,
  type StepKind,
  type StepParams,
} from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { LAB_NODE_BINARY } from '../../kit/k3s-double/build.ts'
import { certificatePair } from '../../kit/tls/certificate-pair.ts'
import { captureHostFingerprint, diffFingerprints } from '../drover/host-fingerprint.ts'
import { type K3sBinary, prepareK3sBinary } from '../drover/k3s-binary.ts'
import { type Lab, openLab } from '../lab.ts'
import { skipOrFail } from '../skip-or-fail.ts'
import { until } from '../until.ts'
import {
  bundleStepRunner,
  createClusterCredentials,
  executeOrder,
  prepareStepTestHost,
  stepCommand,
  type StepTestHost,
  testClusterClaim,
  writeSignedOrder,
} from './order-host.ts'

const HOME = { cluster: ClusterNameSchema.parse('home'), incarnation: 1 }
const SNAPSHOTS = '/var/lib/drover/snapshots'
const DRILL = '/var/lib/drover/drill'

/** Stands in for the coordinator's route, on the host's loopback: it serves the host's own snapshots. */
const SERVER_SCRIPT = `const fs = require('node:fs')
require('node:https').createServer(JSON.parse(fs.readFileSync('/root/tls.json')), (request, response) => {
  const folder = '${SNAPSHOTS}/' + request.url.split('/')[4]
  response.end(fs.readFileSync(folder + '/' + fs.readdirSync(folder).find((name) => name.endsWith('.db'))))
}).listen(8443, '127.0.0.1')`

/** What the live k3s and the step runner write by themselves. */
const CHANGING = [
  '/var/lib/drover/journal',
  '/var/lib/rancher/k3s/server/db',
  '/var/lib/rancher/k3s/agent/containerd',
  '/var/lib/kubelet',
]
const LIVE_STATE = `systemctl show -p InvocationID k3s; k3s kubectl get nodes -o name
for link in /proc/[0-9]*/ns/net /proc/[0-9]*/ns/mnt; do readlink $link; done | sort -u
systemctl list-units --all --no-legend 'drover-drill*'`

describe.skipIf(skipOrFail())('backup.drill on a systemd host with a running k3s', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-drill-'))
  let k3s: K3sBinary
  let lab: Lab
  let one: StepTestHost
  let sha256 = ''
  let token = ''
  let snapshot: Snapshot

  const run = async <K extends StepKind>(kind: K, params: StepParams<K>): Promise<unknown> => {
    const end = await executeOrder(one, await writeSignedOrder(one, kind, { params }))
    expect(end).toMatchObject({ type: 'DONE' })
    return (end as { result: unknown }).result
  }
  const config = () => ({
    'node-name': 'one',
    'node-ip': one.host.address,
    'advertise-address': one.host.address,
    'token-file': '/etc/rancher/k3s/drover-server-token',
    'secrets-encryption': true,
    'service-cidr': '10.77.0.0/16',
    disable: ['traefik', 'servicelb', 'metrics-server', 'local-storage', 'coredns'],
    'disable-helm-controller': true,
    // These rewrite the host's packet rules at any time.
    'disable-kube-proxy': true,
    'disable-network-policy': true,
  })
  const serveSnapshots = () =>
    one.host.must(`systemd-run --unit=snapshots ${LAB_NODE_BINARY} /root/server.cjs
curl -s --retry 60 --retry-delay 1 --retry-connrefused -ko /dev/null https://127.0.0.1:8443/snapshots/copies/home/sqlite`)
  const orderDrill = (of: Snapshot, withToken = token): Promise<string> =>
    writeSignedOrder(one, 'backup.drill', {
      params: { snapshot: of, k3s: { arch: 'amd64', sha256, origin: 'file' } },
      secrets: { 'backup-token': withToken },
    })
  const capture = async (): Promise<readonly string[]> => [
    ...(await captureHostFingerprint(one.host, { without: CHANGING })),
    ...(await one.host.must(LIVE_STATE)).split('\n'),
  ]
  /** Runs a drill, and asserts that the host is afterwards as it was before. */
  const drill = async (of: Snapshot, withToken?: string): Promise<unknown> => {
    const before = await capture()
    const end = await executeOrder(one, await orderDrill(of, withToken))
    expect(diffFingerprints(before, await capture())).toEqual([])
    return end
  }
  /** Returns a copy of the snapshot that was damaged before its checksum was recorded. */
  const damage = async (): Promise<Snapshot> => {
    const name = `damaged-${snapshot.datastore}`
    const sum = await one.host
      .must(`cp -r ${SNAPSHOTS}/${snapshot.name} ${SNAPSHOTS}/${name}; cd ${SNAPSHOTS}/${name}
dd if=/dev/zero of=$(ls *.db) bs=4096 seek=1 count=20 conv=notrunc
truncate -r ${SNAPSHOTS}/${snapshot.name}/*.db *.db; sha256sum *.db`)
    return { ...snapshot, name, sha256: sum.slice(0, 64) }
  }
  const startDrillAndWaitForK3s = async (): Promise<string> => {
    const id = await orderDrill(snapshot)
    await one.host.must(stepCommand(id).join(' '))
    await until(
      "the drill's k3s",
      async () => ((await one.host.sh(`grep -qx restore ${DRILL}/stage`)).code === 0 ? true : null),
      { everyMs: 10 },
    )
    return id
  }

  beforeAll(async () => {
    k3s = await prepareK3sBinary(folder)
    process.stderr.write(`runs on ${k3s.description}\n`)
    const bundle = await bundleStepRunner()
    lab = await openLab({
      name: `drill-${String(process.pid)}`,
      hosts: [{ name: 'one', node: true, k3sReal: k3s.isReal }],
    })
    one = await prepareStepTestHost(lab.host('one'), createClusterCredentials(), bundle)
    const { pin, ...tls } = await certificatePair()
    const agent = JSON.parse(await one.host.must('cat /etc/drover/agent.json')) as object
    const coordinator = { urls: ['https://127.0.0.1:8443'], pin: `sha256//${pin}` }
    await one.host.writeFile('/etc/drover/agent.json', JSON.stringify({ ...agent, ...coordinator }))
    await one.host.writeFile('/root/tls.json', JSON.stringify(tls))
    await one.host.writeFile('/root/server.cjs', SERVER_SCRIPT)
    await one.host.writeFile('/var/lib/drover/import/k3s', readFileSync(k3s.path))
    sha256 = (await one.host.must('sha256sum /var/lib/drover/import/k3s')).slice(0, 64)
    await run('binary.install', { version: k3s.version, arch: 'amd64', sha256, origin: 'file', images: [] })
    await run('k3s.config', { role: 'server', claim: testClusterClaim(one), config: config() })
    await run('k3s.start', { ...HOME, role: 'server', initialises: true, datastore: 'sqlite' })
    await one.host.must(
      `echo '{"apiVersion":"v1","kind":"Secret","metadata":{"name":"dear","namespace":"default"},"data":{"a":"Yg=="}}' | k3s kubectl apply -f -`,
    )
    token = one.site.tokens['server-token']
  })
  afterAll(async () => {
    await lab.close()
    rmSync(folder, { recursive: true })
  })

  describe.each(['sqlite', 'etcd'] as const)('on %s', (datastore) => {
    beforeAll(async () => {
      if (datastore === 'etcd')
        await run('k3s.to-etcd', { ...HOME, config: { ...config(), 'cluster-init': true } })
      snapshot = SnapshotSchema.parse(await run('snapshot.take', { ...HOME, name: datastore, datastore }))
      if (datastore === 'sqlite') await serveSnapshots()
      await until('the live k3s to finish setting up the host', async () => {
        const { code } = await one.host.sh(
          `ls /run/flannel/subnet.env && k3s kubectl get nodes | grep -w Ready`,
        )
        return code === 0 && diffFingerprints(await capture(), await capture()).length === 0 ? true : null
      })
    })

    it('a good backup passes with the recorded objects, and the host is unchanged', async () => {
      // The stand-in restarts etcd's revisions, so its count includes what it has written since.
      const result = k3s.isReal || datastore === 'sqlite' ? { objects: snapshot.objects } : {}
      expect(await drill(snapshot)).toMatchObject({ type: 'DONE', result })
    })

    it('a wrong token fails, and the host is unchanged', async () => {
      expect(await drill(snapshot, 'another-token')).toMatchObject({
        type: 'FAILED',
        code: 'drill.failed',
        message: expect.stringContaining('different token') as unknown,
      })
    })

    it('a damaged snapshot fails, and the host is unchanged', async () => {
      expect(await drill(await damage())).toMatchObject({
        type: 'FAILED',
        code: datastore === 'sqlite' ? 'snapshot.damaged' : 'drill.failed',
      })
    })
  })

  it("if the step is killed, the drill's unit deletes the token and the data when it stops", async () => {
    const id = await startDrillAndWaitForK3s()
    await one.host.must(`systemctl kill -s KILL drover-step-${id}-1; systemctl stop drover-drill`)
    expect(await one.host.must(`ls ${DRILL}`)).not.toContain('k3s')
    await one.host.must(`rm -r ${DRILL}`)
  })

  it('after a power cut, the resumed step removes what was left and passes', async () => {
    const id = await startDrillAndWaitForK3s()
    await one.host.powerCut()
    await one.host.boot()
    await serveSnapshots()
    expect(await executeOrder(one, id)).toMatchObject({ type: 'DONE', recovered: true })
    expect(await one.host.must('ls /var/lib/drover')).not.toContain('drill')
  })
})
