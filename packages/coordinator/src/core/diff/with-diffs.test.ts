import { type HostView, K3S_LAYOUT, manifestPath, type Plan, type PlannerInput } from '@drover/protocol'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { buildLabelledHosts } from '@drover/test/kit/cli/plan-response.ts'
import { expect, it } from 'vitest'
import { applyPatches, applyPredictedEffects } from '../planner/actions/apply-patch.ts'
import { buildPlan } from '../reconciler/build-plan.ts'
import { diffSpec } from './diff-spec.ts'
import { withDiffs } from './with-diffs.ts'

type Fields = Parameters<typeof buildSpec>[0]
const specOf = (fields: Fields) => buildSpec({ servers: { names: ['node-1'] }, ...fields })

/** Returns a cluster after its first plan has run. */
const running = (fields: Fields, agents = 2): PlannerInput => {
  const { input } = buildPlannerInput({ hosts: buildLabelledHosts(1, agents), spec: specOf(fields) })
  let { view } = input
  for (const { lines, waits } of buildPlan(input).phases) {
    const assumed = [...lines.flatMap((line) => line.waits), ...waits].map(({ assume }) => assume)
    const actions = lines.map(({ action }) => action)
    view = applyPatches(applyPredictedEffects(view, actions, 0), assumed, 0)
  }
  return { ...input, view }
}

const change = (approved: PlannerInput, fields: Fields, edit = (host: HostView) => host): Plan => {
  const hosts = Object.values(approved.view.hosts).map(edit)
  const resolved = buildPlannerInput({ hosts, spec: specOf(fields), previous: approved.resolved }).input
  const input = { ...resolved, view: { ...resolved.view, facts: approved.view.facts } }
  return withDiffs(buildPlan(input), input, approved)
}

const touchesOf = ({ phases }: Plan) => phases.flatMap(({ lines }) => lines.flatMap(({ touches }) => touches))
const fileDiffs = ({ diffs }: Plan, path: string) =>
  diffs?.files.filter(({ name }) => name === path).map(({ lines }) => lines)

it('a changed option is one diff of the spec and one of the drop-in for all hosts, and creates no file', () => {
  const plan = change(running({}), { options: { 'kubelet-arg': ['max-pods=200'] } })
  expect(plan.diffs).toEqual({
    spec: [{ name: 'spec', lines: [' options:', '+  kubelet-arg:', '+    - max-pods=200'], omitted: 0 }],
    files: [{ name: K3S_LAYOUT.dropIn, lines: ['+kubelet-arg:', '+  - "max-pods=200"'], omitted: 0 }],
  })
  expect(touchesOf(plan).filter(({ diff }) => diff === 0)).toHaveLength(3)
  expect(touchesOf(plan).filter(({ how }) => how === 'made')).toEqual([])
})

it('a new cluster has no spec diff, creates its files, and shows the drop-ins of the first 20 hosts', () => {
  const { input } = buildPlannerInput({ hosts: buildLabelledHosts(1, 22), spec: specOf({}) })
  const plan = withDiffs(buildPlan(input), input, undefined)
  expect(plan.diffs?.spec).toBeNull()
  expect(touchesOf(plan).filter(({ what, how }) => what === 'file' && how !== 'made')).toEqual([])
  expect(fileDiffs(plan, K3S_LAYOUT.dropIn)?.filter((lines) => lines.length > 0)).toHaveLength(20)
})

it('the diff of a drop-in that was edited by hand shows only the keys of the edits', () => {
  const approved = running({})
  const plan = change(approved, {}, (host) => {
    const { config } = host.own
    if (config === null || host !== approved.view.hosts[hostIdOf('node-2')]) return host
    const text = `${config.text}datastore-endpoint: hunter2\nkubelet-arg:\n  - hunter2\n# hunter2\n`
    return { ...host, own: { ...host.own, config: { ...config, text } } }
  })
  expect([plan.diffs?.spec, fileDiffs(plan, K3S_LAYOUT.dropIn)]).toEqual([
    [],
    [['-datastore-endpoint: (hidden)', '-kubelet-arg:', '-  - (hidden)', '-(hidden)']],
  ])
})

it('changed manifests and Helm values are shown without their secrets', () => {
  const addons = (version: string): Fields => ({
    addons: [
      { name: 'cert-manager', values: { webhook: { note: `hunter${version}` } } },
      {
        name: 'web',
        manifest: `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: web\ndata:\n  a: same\n  b: v${version}\n`,
      },
    ],
  })
  const plan = change(running(addons('1')), addons('2'))
  const manifest = [' --- # ConfigMap web', ' data:', '-  b: v1', '+  b: v2']
  expect(plan.diffs?.spec?.map(({ name, lines }) => [name, lines.slice(-4)])).toEqual([
    ['spec', ['     values:', '       webhook:', '-        note: (hidden)', '+        note: (hidden)']],
    ['manifest of add-on web', manifest],
  ])
  expect(fileDiffs(plan, manifestPath('web'))).toEqual([manifest])
  expect(fileDiffs(plan, manifestPath('cert-manager'))?.[0]).toContain('+      note: (hidden)')
  expect(JSON.stringify(plan.diffs)).not.toContain('hunter')
})

it("a hand-over doesn't show the add-on's manifest as deleted", () => {
  const manifest = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: web\n'
  const plan = change(running({ addons: [{ name: 'web', manifest }] }), {
    addons: [{ name: 'web', managed: false }],
  })
  expect(plan.diffs?.spec?.map(({ name }) => name)).toEqual(['spec'])
})

it('changed firewall rules, schedules and kernel values have diffs', () => {
  const plan = change(running({ firewall: { admins: ['192.168.0.0/16'] } }), {
    firewall: { admins: ['192.168.0.0/16', '172.16.0.0/12'] },
    snapshots: { keep: 9 },
    options: { 'protect-kernel-defaults': true },
  })
  const lines = plan.diffs?.files.flatMap((diff) => diff.lines)
  expect(lines).toEqual(expect.arrayContaining(['+  - 172.16.0.0/12', '+  keep: 9', '+kernel.panic = 10']))
})

it("the diff of named servers has no count, which the user didn't write", () => {
  const approved = running({})
  const planned = { ...approved, spec: { ...approved.spec, servers: { ...approved.spec.servers, count: 2 } } }
  expect(diffSpec(approved, planned)).toEqual([])
})

it.each<[Fields, Fields, string[]]>([
  [{}, { vip: { address: '10.0.0.100' } }, ['+vip:', '+  address: 10.0.0.100']],
  [{ volumeBackups: false }, {}, ['-volumeBackups: false', '+volumeBackups: true']],
  [{ snapshots: false }, {}, ['-snapshots: false', '+snapshots: true']],
  [{ etcd: { defrag: false } }, {}, ['-etcd:', '-  defrag: false']],
  [{}, { snapshots: { keep: 9 } }, [' snapshots:', '-  keep: 8', '+  keep: 9']],
])('from %j to %j, the diff has no default that nobody wrote or changed', (before, after, lines) => {
  const { resolved } = running({})
  const [diff] = diffSpec({ spec: specOf(before), resolved }, { spec: specOf(after), resolved })
  expect(diff?.lines).toEqual(lines)
})

it("reads each host's role about as often for the plan of 80 hosts as for that of 20", () => {
  const readsPerHost = (count: number): number => {
    const approved = running({}, count - 1)
    let reads = 0
    const roles = new Proxy(approved.resolved.roles, {
      get: (target, id) => {
        reads += 1
        return Reflect.get(target, id) as unknown
      },
    })
    const spec = specOf({ options: { 'kubelet-arg': ['max-pods=200'] }, upgrade: { batch: '50%' } })
    const input = { ...approved, spec, resolved: { ...approved.resolved, roles } }
    expect(fileDiffs(withDiffs(buildPlan(input), input, approved), K3S_LAYOUT.dropIn)).toHaveLength(1)
    return reads / count
  }
  expect(readsPerHost(80)).toBeLessThan(1.1 * readsPerHost(20))
})
