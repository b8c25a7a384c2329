import type { PlannerHarness, HarnessHost } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'

const textOf = ({ name, online, cluster, facts }: HarnessHost): string => {
  const k3s =
    facts.k3s === null
      ? 'no k3s'
      : `${facts.k3s.role} ${facts.k3s.state}${facts.k3s.current ? '' : ', older settings'}`
  return `${name.padEnd(6)} ${online ? 'online ' : 'offline'} ${(cluster ?? '-').padEnd(6)} ${facts.binary?.version ?? '-'} ${k3s}, node ${facts.node}\n`
}

const hostsText = (harness: PlannerHarness): string => [...harness.hosts.values()].map(textOf).join('')

/** Prints the actual state of each host and the state of each run. */
export const statusCommand: ScenarioCommand = {
  name: 'status',
  example: 'status',
  run: (harness) =>
    `${hostsText(harness)}${[...harness.clusters.values()].map(({ name, run }) => `${name}: run ${run?.state.kind ?? 'none'}\n`).join('')}`,
}
