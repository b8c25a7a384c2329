import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { checkLeavingHosts } from './check-leaving-hosts.ts'

const SERVERS = ['one', 'two', 'three']
const TWO = hostIdOf('two')
const THREE = hostIdOf('three')
const hosts = SERVERS.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` }))
const converged = convergedPlannerInput(
  buildPlannerInput({ hosts, spec: buildSpec({ servers: { names: SERVERS } }) }).input,
)
const NOT_VOTING = { etcd: 'none', k3s: { ...converged.view.hosts[TWO].own.k3s, state: 'starting' } }

it.each([
  { state: 'is down', ip: '10.0.0.12', down: [TWO], refusals: ['finding.leaves-quorum'] },
  { state: 'joins again at a new address', ip: '10.0.0.52', down: [TWO], refusals: [] },
  {
    state: 'has no quorum to join',
    ip: '10.0.0.52',
    down: [TWO, THREE],
    refusals: ['finding.leaves-quorum'],
  },
])('one of three servers leaves, while another $state', ({ ip, down, refusals }) => {
  const { resolved: previous, ...input } = withFacts(
    converged,
    Object.fromEntries(down.map((id) => [id, NOT_VOTING])),
  )
  const node = { ...previous.node, [TWO]: { ...previous.node[TWO], ip } }
  const findings = checkLeavingHosts({ ...input, previous }, { ...previous, node, leaving: [THREE] })
  expect(findings.filter(({ level }) => level === 'fatal').map(({ said }) => said.code)).toEqual(refusals)
})
