import type { StatusCheckContext, Summary } from './concern.ts'

const MAX_HOSTS = 3

/**
 * Adds the damage to a summary about lost hosts. Its kind and subjects stay the same, so a changing list
 * causes no further alert. Losing DNS or ingress makes the alert urgent.
 */
export const withDamage = ({ cluster }: StatusCheckContext, summary: Summary): Summary => {
  const losses = cluster.outage?.hosts.filter(({ host }) => summary.about.includes(host)) ?? []
  if (losses.length === 0 || !['no-spare', 'silent', 'failed'].includes(summary.kind)) return summary
  const isUrgent = losses.some(
    ({ confirmed, workloads }) => confirmed && workloads.some(({ service }) => service !== null),
  )
  const damage = losses.slice(0, MAX_HOSTS).flatMap(({ lines }) => lines)
  return {
    ...summary,
    mark: isUrgent ? 'lost' : summary.mark,
    lines: [...new Set([...damage, ...summary.lines])],
  }
}
