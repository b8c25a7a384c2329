import { readFileSync } from 'node:fs'
import { edgeSpecOf, ManyClusters } from '@drover/test/kit/coordinator/many-clusters.ts'
import { expect, it, onTestFinished } from 'vitest'
import { withK3sVersion } from '../actions/upgrade-k3s.ts'

const LONG = { timeout: 60_000 }

const createFleet = async (count: number) => {
  const fleet = await ManyClusters.create(count)
  onTestFinished(() => fleet.coordinator.remove())
  return fleet
}

it.each([
  [
    'k3s:\r\n  version:   v1.36.1+k3s1 # ours\r\n',
    'v1.36.2+k3s1',
    'k3s:\r\n  version:   v1.36.2+k3s1 # ours\r\n',
  ],
  ['k3s: { version: "stable", origin: cache }', '1.40', "k3s: { version: '1.40', origin: cache }"],
  [
    'cluster: a\rk3s:\r\u00A0 version:\u00A01.35\r',
    'stable',
    'cluster: a\rk3s:\r\u00A0 version:\u00A0stable\r',
  ],
  ['k3s: 1.36\n', 'stable', 'k3s: stable\n'],
  ['k3s: 1.40\n', '1.40', 'k3s: 1.40\n'],
])('only the version of %j changes', (text, version, expected) => {
  expect(withK3sVersion(text, version)).toBe(expected)
})

it('upgrade k3s writes the version into the file only once the plan is approved', LONG, async () => {
  const fleet = await createFleet(1)
  const before = edgeSpecOf('edge-1')
  const file = fleet.write('edge.yaml', before)
  const line = ['upgrade', 'k3s', 'edge-1', '--to', 'v1.36.9+k3s1', '-f', file]
  expect(await fleet.cli(line)).toMatchObject({
    code: 3,
    out: expect.stringMatching(/\+ +version: v1.36.9/) as string,
  })
  expect(readFileSync(file, 'utf8')).toBe(before)
  expect(await fleet.cli([...line, '--yes'])).toMatchObject({ code: 0 })
  expect(readFileSync(file, 'utf8')).toBe(before.replace(/v1\.\d+\.\d+\+k3s1/, 'v1.36.9+k3s1'))
})

it('without the file, upgrade k3s prints the change', LONG, async () => {
  const fleet = await createFleet(1)
  const { out } = await fleet.cli(['upgrade', 'k3s', 'edge-1', '--to', '1.36.9+k3s1', '--yes'])
  expect(out).toContain('Set k3s.version to v1.36.9+k3s1 in your spec file too')
  expect((await fleet.cli(['get', 'spec'])).out).toContain('v1.36.9+k3s1')
})

const READING = [
  'get ports',
  'get members',
  'etcd status',
  'kubeconfig --list',
  'volume files shop/db',
  'volume backup shop/db',
  'backup download nightly --to backups',
  'snapshot download nightly --to nightly.db',
  'snapshot download on-demand-one.lan-17 --to nightly.db',
]

it('with one cluster, commands that read or back up need no name', LONG, async () => {
  const fleet = await createFleet(1)
  for (const line of READING) {
    const words = line.split(' ')
    const named = words.toSpliced(words[0] === 'kubeconfig' ? 1 : 2, 0, 'edge-1')
    expect(await fleet.cli(words)).toEqual(await fleet.cli(named))
  }
})

it('with several clusters they ask for it, and commands that change something always do', LONG, async () => {
  const one = await createFleet(1)
  const two = await createFleet(2)
  for (const line of [...READING, 'backup create', 'backup verify', 'snapshot create'])
    expect(await two.cli(line.split(' '))).toMatchObject({
      code: 2,
      err: expect.stringContaining('which cluster?') as string,
    })
  expect((await two.cli(['volume', 'files', 'shop/db'])).err).toContain(
    'drover volume files edge-1 shop/db\n',
  )
  for (const line of ['kubeconfig --revoke anna', 'upgrade k3s', 'etcd defrag'])
    expect((await one.cli(line.split(' '))).code).toBe(2)
})

it('a download that names only the cluster is a usage error', LONG, async () => {
  const fleet = await createFleet(1)
  for (const noun of ['backup', 'snapshot'])
    expect(await fleet.cli([noun, 'download', 'edge-1', '--to', 'saved'])).toMatchObject({
      code: 2,
      err: expect.stringContaining('an argument is missing after the cluster edge-1') as string,
    })
})
