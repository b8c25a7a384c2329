import { createMessage, type Finding, type Plan } from '@drover/protocol'
import { expect, it } from 'vitest'
import { finding } from '../planner/finding.ts'
import { findUnseenWarning } from './compare-plans.ts'

const planWith = (...findings: Finding[]): Plan => ({ phases: [], findings }) as unknown as Plan

it("a rollout doesn't upgrade to an unknown Traefik chart unless its approved plan has warned of that", () => {
  const unknown = finding(
    'asks',
    createMessage('finding.traefik-chart-unknown', { version: 'v1.36.99+k3s1' }),
  )
  const fresh = planWith(finding('asks', createMessage('finding.traefik-returns')), unknown)
  expect(findUnseenWarning({ approved: planWith(), fresh })).toContain('v1.36.99+k3s1')
  expect(findUnseenWarning({ approved: planWith(unknown), fresh })).toBeNull()
})
