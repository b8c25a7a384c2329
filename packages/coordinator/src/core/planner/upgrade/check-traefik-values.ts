// Refuses a k3s release whose Traefik chart would ignore the user's values, such as a login on an entry point.
import { createMessage, type Finding } from '@drover/protocol'
import { findDroppedValues, type InspectionReport, type ValueMove } from '@drover/protocol/inspections'
import { managedAddonsOf, packagedChartsOf, summarizeApprovedManifest } from '@drover/protocol/spec'
import { finding } from '../finding.ts'
import type { PlanCheck, PlanIntent } from '../plan-check.ts'
import { serverVersionsOf } from './check-api-use.ts'
import { isTraefikChartKnown, traefikMovesBetween } from './traefik-charts.ts'

type Report = InspectionReport<'traefik-values'>

/**
 * Checks the values that Traefik runs with now. The upgrade may come before the plan's add-ons, so the new
 * names must be in the cluster first.
 */
export const TRAEFIK_VALUES_CHECK: PlanCheck<'traefik-values'> = {
  topic: 'traefik-values',
  what: "Traefik's values",
  servers: 'one',
  ifUnanswered: ({ moves }) => (moves.length > 0 ? 'fatal' : 'asks'),
  params: (intent) => {
    // The first upgraded server has installed the new chart, and a refusal would only block the correction.
    const hasBegun = serverVersionsOf(intent).includes(intent.spec.k3s.version)
    const { moves, isKnown } = chartChangeOf(intent)
    return hasBegun || (moves.length === 0 && isKnown) ? null : { moves: [...moves] }
  },
  findings: (reports, { intent }) => reports.flatMap(({ report }) => findingsOf(intent, report)),
}

/** Checks the values that the spec's manifests give Traefik. */
export const checkTraefikValuesInSpec = (intent: PlanIntent): readonly Finding[] => {
  const layers = managedAddonsOf(intent.spec).flatMap(({ manifest }) =>
    manifest === undefined ? [] : summarizeApprovedManifest(manifest).traefikValues,
  )
  const dropped = findDroppedValues(layers, chartChangeOf(intent).moves)
  return findingsOf(intent, { isConfigured: layers.length > 0, dropped })
}

/** True for a warning that an upgrade couldn't be checked. Only a person who has read it may go ahead. */
export const isUncheckedUpgrade = ({ level, said: { code } }: Finding): boolean =>
  level === 'asks' && (code === 'finding.traefik-chart-unknown' || code === 'finding.not-inspected')

const chartChangeOf = (
  intent: PlanIntent,
): { readonly moves: readonly ValueMove[]; readonly isKnown: boolean } => {
  const { kind, spec, approved } = intent
  const to = spec.k3s.version
  const hasTraefik = [spec, approved.spec].every((one) => packagedChartsOf(one).includes('traefik'))
  const running = kind === 'spec' && hasTraefik ? [...new Set(serverVersionsOf(intent))] : []
  const leaving = running.filter((version) => version !== to)
  return {
    moves: leaving.flatMap((from) => traefikMovesBetween(from, to)),
    isKnown: leaving.every((from) => isTraefikChartKnown(from) && isTraefikChartKnown(to)),
  }
}

const findingsOf = (intent: PlanIntent, { isConfigured, dropped }: Report): readonly Finding[] => {
  const { version } = intent.spec.k3s
  const renamed = dropped.flatMap(({ from, to }) => (to === null ? [] : `${from} (now ${to})`))
  const removed = dropped.flatMap(({ from, to }) => (to === null ? from : []))
  const refuse = (code: 'finding.traefik-values-renamed' | 'finding.traefik-values-removed', all: string[]) =>
    all.length === 0
      ? []
      : [finding('fatal', createMessage(code, { version, values: all.toSorted().join(', ') }))]
  return [
    ...refuse('finding.traefik-values-renamed', renamed),
    ...refuse('finding.traefik-values-removed', removed),
    ...(isConfigured && !chartChangeOf(intent).isKnown
      ? [finding('asks', createMessage('finding.traefik-chart-unknown', { version }))]
      : []),
  ]
}
