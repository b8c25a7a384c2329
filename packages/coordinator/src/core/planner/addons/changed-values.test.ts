import { formatMessage } from '@drover/protocol'
import { parseSpec } from '@drover/protocol/spec'
import { expect, it } from 'vitest'
import { findRenderingChanges } from './changed-values.ts'
import { ADDON_REVISION } from './resolve-charts.ts'

const { spec } = parseSpec(`cluster: home
k3s: { version: v1.36.2+k3s1 }
servers: { names: [one] }
addons:
  - { name: traefik, values: { dashboard: "no" } }
  - { name: monitoring }
`)
const charts = {
  traefik: { version: '41.3.0', revision: ADDON_REVISION },
  monitoring: { version: '88.5.3', revision: ADDON_REVISION },
}
const configOf = (resolved: object) => ({ spec, resolved: { roles: {}, node: {}, ...resolved } }) as never

it('the first plan after an upgrade names each value that this release renders differently', () => {
  const messages = findRenderingChanges(configOf({ charts }), configOf({})).map(({ said }) =>
    formatMessage(said),
  )
  expect(messages).toContainEqual(expect.stringMatching(/traefik change their type.*: dashboard$/))
  expect(messages).toContainEqual(expect.stringMatching(/monitoring: .*retentionSize/))
  expect(findRenderingChanges(configOf({ charts }), configOf({ charts }))).toEqual([])
})
