import { type Finding, formatMessage } from '@drover/protocol'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { checkLonghornRestore, LONGHORN_UPGRADE_CHECK } from './check-longhorn-risks.ts'

const volumes = (...names: string[]) => ({ count: names.length, names })
const NO_RISKS = { total: 3, faulted: volumes(), newer: volumes(), rebuilt: volumes() }
const textsOf = (findings: readonly Finding[]) =>
  findings.map(({ level, said }) => `${level} ${formatMessage(said)}`)
const withVersion = (version: string) => ({
  spec: buildSpec({ addons: [{ name: 'longhorn', version }] }),
  resolved: {},
})

it('only a new version of Longhorn asks for its volumes, and a faulted one refuses that', () => {
  const { params, findings } = LONGHORN_UPGRADE_CHECK
  const approved = withVersion('1.11.0')
  expect(params({ ...approved, approved })).toBeNull()
  expect(params({ ...withVersion('1.12.1'), approved })).not.toBeNull()
  expect(findings([{ report: NO_RISKS }])).toEqual([])
  expect(textsOf(findings([{ report: { ...NO_RISKS, faulted: volumes('shop/db') } }]))).toEqual([
    expect.stringMatching(/^fatal .*shop\/db/),
  ])
})

it("a restore's plan warns of the volumes at risk, and of the last known ones if it can't ask", () => {
  const risks = { ...NO_RISKS, newer: volumes('shop/new'), rebuilt: volumes('shop/db') }
  expect(textsOf(checkLonghornRestore(risks, volumes()))).toEqual([
    expect.stringMatching(/^asks .*shop\/new.*shop\/db/),
  ])
  expect(textsOf(checkLonghornRestore(null, volumes('shop/db')))).toEqual([
    expect.stringMatching(/^asks .*shop\/db/),
  ])
  expect(textsOf(checkLonghornRestore(NO_RISKS, volumes()))).toEqual([expect.stringMatching(/^note /)])
  expect(checkLonghornRestore({ ...NO_RISKS, total: 0 }, volumes())).toEqual([])
})
