import type { Artifact } from '@drover/protocol'
import { buildHost, type TestHostSpec } from '@drover/test/kit/builders/host.ts'
import { buildClusterView } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { checkLostFiles } from './check-lost-files.ts'

const LOST = { name: 'k3s', kind: 'k3s', version: 'v1.36.3+k3s1', arch: 'amd64' } as Artifact

const withBinary = (version: string) => ({ facts: { binary: { version, sha256: 'a'.repeat(64) } } })
const OLDER = withBinary('v1.36.2+k3s1')

it.each<[string, string, Partial<TestHostSpec>]>([
  ['fatal', 'a member has an older binary', OLDER],
  ['note', 'the member has it already', withBinary('v1.36.3+k3s1')],
  ['note', 'the member goes back to it', withBinary('v1.36.4+k3s1')],
  ['note', 'the older member is offline', { ...OLDER, online: false }],
  ['note', 'the older member has another architecture', { ...OLDER, arch: 'arm64' }],
  ['note', 'the older host is in another cluster', { ...OLDER, cluster: 'office' }],
  ['note', 'the member has no k3s yet', {}],
])('a lost binary has the level %s if %s', (level, _, patch) => {
  const view = buildClusterView('home', [buildHost({ name: 'one', cluster: 'home', ...patch })])
  expect(checkLostFiles({ spec: buildSpec({ cluster: 'home' }), view }, [LOST])).toMatchObject([{ level }])
})
