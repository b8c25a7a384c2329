import { expect, it } from 'vitest'
import { findGitOpsTools, findHostTies, findNamedVolume, whyUnmovable } from './claim-effects.ts'

const USE = {
  claim: 'shop/data',
  users: [],
  stopObstacle: null,
  ownerPod: null,
  volumeNameManager: null,
  ties: [],
}
const target = { host: 'two', missingPaths: new Set(['/missing']) }
const summaryOf = (findings: ReturnType<typeof findHostTies>) =>
  findings.map(({ level, said }) => `${level} ${said.code}`)

it.each([
  [{ kind: 'host-path', value: '/missing', isRequired: true }, ['fatal finding.volume-host-path-missing']],
  [{ kind: 'host-path', value: '/missing' }, ['asks finding.volume-host-path-missing']],
  [
    { kind: 'host-path', value: '/there', isRequired: true, holdsData: true },
    ['asks finding.volume-host-path'],
  ],
  [{ kind: 'host-path', value: '/there', isRequired: true }, []],
  [{ kind: 'node-name', isRequired: true }, ['fatal finding.volume-node-name']],
  [{ kind: 'node-selector' }, ['asks finding.volume-node-selector']],
  [{ kind: 'host-port' }, ['note finding.volume-host-port']],
])('the tie %j gives %j', (tie, found) =>
  expect(summaryOf(findHostTies({ ...USE, ties: [{ user: 'web', value: '', ...tie }] }, target))).toEqual(
    found,
  ),
)

it('a manifest that names its volume gets a warning, and a GitOps tool a note', () => {
  const users = [null, "Flux's Kustomization apps"].map((gitOpsTool) => ({ name: 'web', gitOpsTool }))
  const named = [null, 'helm'].flatMap((manager) => findNamedVolume('shop/data', manager, 'pvc-2'))
  expect(summaryOf([...named, ...findGitOpsTools({ ...USE, users })])).toEqual([
    'asks finding.volume-name-in-manifest',
    'note finding.volume-move-gitops',
  ])
})

it("a claim can't move if a pod owns it, or if its workload can't be stopped", () => {
  expect(whyUnmovable(USE)).toBeNull()
  expect(whyUnmovable({ ...USE, ownerPod: 'build' })).toContain('belongs to the pod build')
  expect(whyUnmovable({ ...USE, stopObstacle: 'an operator owns it' })).toContain(
    'an operator owns it. Stop it',
  )
})
