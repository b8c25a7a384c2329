import { formatMessage, type HostMeasurements, type PlannerInput, remedyFor } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { convergedPlannerInput } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { planRound } from '../plan-round.ts'
import { checkRotation } from '../rotation/check-rotation.ts'
import { runPreflight } from './preflight.ts'

type Spec = NonNullable<Parameters<typeof buildSpec>[0]>

const fresh = (spec: Spec, measured: Partial<HostMeasurements> = {}): PlannerInput =>
  buildPlannerInput({ hosts: [buildHost({ name: 'one', measured })], spec: buildSpec(spec) }).input

const changed = (from: Spec, to: Spec, measured: Partial<HostMeasurements> = {}): PlannerInput => ({
  ...convergedPlannerInput(fresh(from, measured)),
  spec: buildSpec(to),
})

const errorsOf = (input: PlannerInput): readonly string[] =>
  runPreflight(input)
    .filter(({ level }) => level === 'fatal')
    .map(({ said }) => `${formatMessage(said)} -> ${remedyFor(said) ?? ''}`)

const at = (version: string): Spec => ({ k3s: { version: `${version}+k3s1` } })

describe('cgroup v1', () => {
  const v1 = { cgroup: 'v1' } as const

  it('refuses an upgrade to 1.35, and prints the setting with the arguments that are there', () => {
    const serverOptions = { 'kubelet-arg': ['max-pods=50'] }
    expect(errorsOf(changed(at('v1.34.1'), { ...at('v1.35.0'), serverOptions }, v1))).toEqual([
      expect.stringContaining('serverOptions: { kubelet-arg: ["max-pods=50", fail-cgroupv1=false] }'),
    ])
  })

  it('allows it with the argument, and leaves a host alone that already runs 1.35', () => {
    const options = { 'kubelet-arg': ['fail-cgroupv1=false'] }
    expect(errorsOf(changed(at('v1.34.1'), { ...at('v1.35.0'), options }, v1))).toEqual([])
    expect(errorsOf(changed(at('v1.35.0'), at('v1.35.1'), v1))).toEqual([])
  })

  it("counts the host's config.yaml, unless the spec's kubelet-arg replaces its own", () => {
    const measured = { ...v1, traits: { cgroupV1AllowedBy: '/etc/rancher/k3s/config.yaml' } }
    expect(errorsOf(fresh({}, measured))).toEqual([])
    expect(errorsOf(fresh({ options: { 'kubelet-arg': ['max-pods=50'] } }, measured))).toHaveLength(1)
  })
})

describe('other folders', () => {
  const options = { 'data-dir': '/srv/k3s/' }

  it('links them before anything else is written', () => {
    expect(planRound(fresh({ options })).actions.map(({ kind, params }) => [kind, params])).toEqual([
      ['folders.link', { data: '/srv/k3s' }],
    ])
  })

  it('checks the disk that the folder is on', () => {
    const disk = { filesystem: 'ext4', freeMb: 90_000, noexec: false, readOnly: false }
    const mounts = [
      { ...disk, point: '/', freeMb: 100 },
      { ...disk, point: '/srv', noexec: true },
    ]
    expect(errorsOf(fresh({ options }, { diskFreeMb: 100, traits: { mounts } }))).toEqual([
      expect.stringContaining('/srv on one is mounted with noexec'),
    ])
  })

  it.each([
    [{}, { options }, "data-dir can't change from /var/lib/rancher/k3s to /srv/k3s"],
    [{ options }, {}, "data-dir can't change from /srv/k3s to /var/lib/rancher/k3s"],
    [{ options: { 'kubelet-arg': ['root-dir=/srv/a'] } }, {}, "root-dir can't change from /srv/a"],
  ])('refuses to change them on a running host: %j to %j', (from, to, message) =>
    expect(errorsOf(changed(from, to))).toEqual([expect.stringContaining(message)]),
  )
})

describe('old releases', () => {
  it('refuses them for a new cluster, and upgrades a running one through them', () => {
    expect(errorsOf(fresh(at('v1.31.9')))).toEqual([expect.stringContaining('too old for a new cluster')])
    expect(errorsOf(changed(at('v1.28.2'), at('v1.29.15')))).toEqual([])
  })

  it('refuses an upgrade to a release with the open kubelet port, but not staying on it', () => {
    expect(errorsOf(changed(at('v1.31.9'), at('v1.32.3')))).toEqual([
      expect.stringContaining('CVE-2025-46599'),
    ])
    expect(errorsOf(changed(at('v1.32.3'), at('v1.32.3')))).toEqual([])
  })

  it('names the first release with a rotation', () => {
    const old = at('v1.28.2')
    expect(checkRotation(changed(old, old), 'server-token').map(({ said }) => formatMessage(said))).toEqual([
      "k3s v1.28.2+k3s1 doesn't support drover rotate server-token; v1.28.3+k3s1 does",
    ])
  })
})
