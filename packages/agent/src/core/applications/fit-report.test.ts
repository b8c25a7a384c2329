import { crashing } from '@drover/test/kit/coordinator/use-health.ts'
import { expect, it } from 'vitest'
import { fitReport, type ReportScope } from './fit-report.ts'

const previews = (more = {}) =>
  Array.from({ length: 45 }, (_, at) => crashing(`preview/branch-${String(at)}`, { since: 5, ...more }))
const fit = (all: Parameters<typeof fitReport>[0], scope: ReportScope) => fitReport(all, scope, (one) => one)

it('excluded problems never push out one that counts', () => {
  const { problems, isComplete } = fit([...previews(), crashing('shop/web', { since: 9 })], {
    exclude: ['preview'],
  })
  expect([problems[0]?.name, problems.length, isComplete]).toEqual(['web', 40, true])
})

it('a list that is cut keeps the oldest problems, and is incomplete', () => {
  const { problems, isComplete } = fit([...previews(), crashing('shop/web')], { exclude: [] })
  expect([problems[0]?.name, isComplete]).toEqual(['web', false])
  expect(fit(previews({ evidence: 'ü'.repeat(300) }).slice(0, 30), { exclude: [] }).isComplete).toBe(false)
})
