import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { findRestic } from '../kit/restic.ts'
import { skipWithoutApplications } from './applications/requirements.ts'
import {
  enrolHosts,
  importK3s,
  installDrover,
  openRecoveryLab,
  type RecoveryLab,
  runOn,
} from './drover/recovery-story.ts'
import { applyHome, filesWorkload, importRestic, inPod, namespaceObject } from './drover/volume-lab.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'

const AGENTS = 'agents: { names: [two] }\n'
const APPS = {
  name: 'apps',
  manifest: [namespaceObject('shop'), ...filesWorkload('shop', 'files', 'two')]
    .map((object) => JSON.stringify(object))
    .join('\n---\n'),
}
const DATABASE = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: filesWorkload('db', 'db', 'two') })
/** A chart with a claim, a version without it, and one whose image doesn't exist. */
const CHARTS = {
  '1.0.0': DATABASE,
  '1.1.0': JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'db' } }),
  '2.0.0': DATABASE.replace(':lab', ':none'),
}

describe.skipIf(skipOrFail() || skipWithoutApplications('named-losses', ['metrics-server', 'traefik']))(
  'data goes only when its loss is named',
  { timeout: 900_000 },
  () => {
    let site: RecoveryLab
    let one: Host
    let chart: object
    const apply = (more: string, addons: readonly object[]) =>
      applyHome(site, `${more}datastore: etcd\nvolumeBackups: false\naddons: ${JSON.stringify(addons)}\n`, [
        'traefik',
      ])
    const claims = () => one.must('k3s kubectl get pvc -A -o name')

    const importChart = async (version: keyof typeof CHARTS): Promise<object> => {
      await one.must('mkdir -p /root/db/templates')
      await one.writeFile('/root/db/Chart.yaml', `apiVersion: v2\nname: db\nversion: ${version}\n`)
      await one.writeFile('/root/db/templates/all.yaml', CHARTS[version])
      await runOn(
        one,
        `tar czf db-${version}.tgz db && drover artifacts import db-${version}.tgz --kind chart --version ${site.k3s.version}`,
      )
      const [sha256] = (await one.must(`sha256sum /root/db-${version}.tgz`)).split(' ')
      return { name: 'db', chart: `sha256:${sha256}`, version }
    }

    beforeAll(async () => {
      site = await openRecoveryLab('named-losses', ['one', 'two'])
      one = site.lab.host('one')
      await installDrover(site, one)
      await runOn(one, `drover init --advertise https://${one.address}:8443 --recovery-key-file recovery.key`)
      const hosts = site.lab.hosts()
      await Promise.all([importK3s(site, one), importRestic(one, findRestic() ?? ''), enrolHosts(one, hosts)])
      await apply(AGENTS, [])
      chart = await importChart('1.0.0')
      await apply(AGENTS, [APPS, chart])
      for (const pod of ['shop/deploy/files', 'db/deploy/db']) await inPod(one, pod, 'echo kept >/data/note')
    }, 1_800_000)
    afterAll(() => site.close())

    test("a claim outlives a chart's version that doesn't render it", async () => {
      await apply(AGENTS, [APPS, await importChart('1.1.0')])
      expect(await one.must('k3s kubectl get deployments -n db -o name')).toBe('')
      expect(await claims()).toContain('/db')
      await apply(AGENTS, [APPS, chart])
      expect(await inPod(one, 'db/deploy/db', 'cat /data/note')).toBe('kept\n')
    })

    test("a snapshot's restore leaves a moved claim its present data, and keeps its earlier folder", async () => {
      const move = (host: string) =>
        runOn(one, `drover volume move home shop/files --onto ${host} --yes --wait`)
      await move('one')
      const [snapshot] = /manual-\w+/.exec(await runOn(one, 'drover snapshot create home --wait')) ?? []
      await move('two')
      await inPod(one, 'shop/deploy/files', 'echo newer >/data/since')
      await runOn(one, `drover restore home --snapshot ${snapshot} --confirm home --wait`)
      expect(await inPod(one, 'shop/deploy/files', 'cat /data/note /data/since')).toBe('kept\nnewer\n')
      expect(await one.must('cat /var/lib/rancher/k3s/storage/*_shop_files/note')).toContain('kept')
    })

    test('a host that is dropped from the spec hands its volumes over, also without backups', async () => {
      expect(await apply('', [APPS, chart])).toMatch(/db\/db will move from two to one/)
      for (const [namespace, name] of [
        ['shop', 'files'],
        ['db', 'db'],
      ])
        expect(await one.must(`k3s kubectl exec -n ${namespace} deploy/${name} -- cat /data/note`)).toContain(
          'kept',
        )
      expect(await one.must('k3s kubectl get nodes -o name')).not.toContain('two')
    })

    test("a chart's new version that fails isn't rolled back", async () => {
      const next = { ...(await importChart('2.0.0')), timeout: '1m' }
      await expect(apply('', [APPS, next])).rejects.toThrow(/wasn't\s+rolled\s+back/)
      expect(await one.must('k3s kubectl get deployment -n db db -o jsonpath={..image}')).toContain(':none')
    })

    test('add-ons with claims are removed only once the claims are named', async () => {
      await expect(apply('', [])).rejects.toThrow(/--discard-claims\s+db\/db,shop\/files/)
      expect(await claims()).toMatch(/db[^]*files/)
      await runOn(one, 'drover apply -f home.yaml --yes --wait --discard-claims db/db,shop/files')
      await one.must('k3s kubectl wait --for=delete namespace/shop --timeout=120s')
      expect(await claims()).not.toContain('files')
    })
  },
)
