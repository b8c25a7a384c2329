import { writeFileSync } from 'node:fs'
import { type K3sConfig, K3sConfigSchema } from '@drover/protocol'
import * as z from 'zod'
import { type Configuration, type CorpusHost, hostsOf, readCorpus } from '../test/kit/configs/corpus.ts'
import { differingSettings } from '../test/kit/configs/differing-settings.ts'
import { handwrittenSpecOf } from '../test/kit/configs/handwritten-spec.ts'
import { runStateOf } from '../test/kit/coordinator/drive.ts'
import type { ScriptedHost } from '../test/kit/coordinator/scripted-host-types.ts'
import { type ScriptedSite, withScriptedSite } from './configs/scripted-site.ts'
import type { BenchOptions, BenchRow } from './row.ts'

const ParamsSchema = z.object({ config: K3sConfigSchema, kept: K3sConfigSchema.default({}) })

/** The last settings that a host was told to write, or undefined if it got none. */
const writtenOn = (host: ScriptedHost | undefined): { config: K3sConfig; kept: K3sConfig } | undefined =>
  ParamsSchema.safeParse(
    host?.ledger.findLast(({ kind }) => kind === 'k3s.config' || kind === 'k3s.adopt')?.params,
  ).data

/** Returns what is wrong with the settings that the hosts got, or null. */
const checkSettings = (
  { coordinator, hosts }: ScriptedSite,
  machines: readonly CorpusHost[],
): string | null => {
  const snapshots = coordinator.context.state.clusters.get('home')?.spec.snapshots ?? false
  const problems = machines.flatMap((machine, at) => {
    const written = writtenOn(hosts[at])
    if (written === undefined) return [`${machine.name} got no settings`]
    const kept = Object.keys(written.kept)
    const flags = differingSettings(machine, { config: { ...written.config, ...written.kept }, snapshots })
    return [
      ...(flags.length === 0 ? [] : [`${machine.name} differs in ${flags.join(', ')}`]),
      ...(kept.length === 0 ? [] : [`${machine.name} keeps ${kept.join(', ')} outside the spec`]),
    ]
  })
  return problems.length === 0 ? null : problems.join('; ')
}

const refusalIn = ({ out, err }: { readonly out: string; readonly err: string }): string =>
  `refused: ${[...out.split('\n').filter((line) => /^\s*error/i.test(line)), err].join(' ').replaceAll(/\s+/g, ' ').slice(0, 400)}`

const tryAsSpec = (configuration: Configuration): Promise<string | null> => {
  const machines = hostsOf(configuration)
  return withScriptedSite(machines, 'bare', async (site) => {
    writeFileSync(site.specFile, handwrittenSpecOf(configuration))
    const result = await site.drover('apply', '-f', site.specFile, '--yes')
    if (result.code !== 0) return refusalIn(result)
    await site.run(() => site.hosts.every((host) => writtenOn(host) !== undefined))
    return checkSettings(site, machines)
  })
}

const tryAdoption = (configuration: Configuration): Promise<string | null> => {
  const machines = hostsOf(configuration)
  return withScriptedSite(machines, 'running', async (site) => {
    const from = machines.map(({ name }) => name).join()
    const result = await site.drover('adopt', 'home', '--from', from, '-f', site.specFile, '--yes')
    if (result.code !== 0) return refusalIn(result)
    await site.run()
    const state = runStateOf(site.coordinator)
    if (state !== 'done') return `the run is ${state}`
    if (site.hosts.some(({ ledger }) => ledger.some(({ kind }) => kind === 'k3s.start')))
      return 'k3s restarted'
    const again = await site.drover('plan', '-f', site.specFile)
    return again.out.includes('Nothing to do') ? checkSettings(site, machines) : 'its spec plans a change'
  })
}

/**
 * Measures the share of k3s configurations that can be written as a spec, and the share that is adopted with
 * every setting in the spec. Prints the reason for each that doesn't count.
 */
export const measureConfigurations = async ({ file }: BenchOptions): Promise<readonly BenchRow[]> => {
  const corpus = readCorpus(file)
  const rows: BenchRow[] = []
  for (const [name, attempt] of [
    ['written as a spec', tryAsSpec],
    ['adopted with every setting in the spec', tryAdoption],
  ] as const) {
    let passed = 0
    for (const configuration of corpus) {
      const problem = await attempt(configuration)
      if (problem === null) passed += 1
      else process.stdout.write(`  ${String(configuration.id)} isn't ${name}: ${problem}\n`)
    }
    const share = ((100 * passed) / corpus.length).toFixed(0)
    const value = `${String(passed)} of ${String(corpus.length)} (${share}%)`
    rows.push({ name: `configurations ${name}`, value, limit: '>= 95%', k3s: 'none: scripted hosts' })
  }
  return rows
}
