import type { Site } from '../test/lab/drover/site.ts'
import { FAULTS } from '../test/lab/faults/catalogue.ts'
import { openFaultSite } from '../test/lab/faults/fault-site.ts'
import type { Fault } from '../test/lab/faults/fault.ts'
import { followRemedy, injectAndDiagnose, undoFault, type Diagnosis } from '../test/lab/faults/try-fault.ts'
import { k3sLabelOf, rowsWithoutLab } from './on-site.ts'
import { median, type BenchOptions, type BenchRow } from './row.ts'

/** `diagnosis` is null if the fault couldn't be made. */
type Outcome = { readonly diagnosis: Diagnosis | null; readonly isRecovered: boolean }

const print = (line: string): void => void process.stdout.write(`${line}\n`)
const printDetail = (text: string): void => print(text.trim().replaceAll(/^/gm, '    '))
const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))

const printDiagnosis = ({ name }: Fault, diagnosis: Diagnosis): void => {
  const { isCalledHealthy, isCauseRight, seconds, line, failing } = diagnosis
  const wrong = isCalledHealthy ? 'CALLED HEALTHY' : 'WRONG CAUSE'
  print(`${name}: ${isCauseRight ? 'right cause' : wrong} after ${seconds.toFixed(0)} s: ${line}`)
  if (isCauseRight) return
  for (const { type, status, reason, hosts, evidence } of failing)
    printDetail(`${type}=${status} ${reason} ${hosts.join(',')} ${evidence ?? ''}`)
}

const tryFault = async (site: Site, fault: Fault): Promise<Outcome> => {
  let diagnosis: Diagnosis | null = null
  try {
    diagnosis = await injectAndDiagnose(site, fault)
    printDiagnosis(fault, diagnosis)
    const startedAt = performance.now()
    const done = await followRemedy(site, fault, diagnosis)
    printDetail(`healthy ${((performance.now() - startedAt) / 1000).toFixed(0)} s later, after ${done}`)
    return { diagnosis, isRecovered: true }
  } catch (error) {
    if (diagnosis === null) print(`${fault.name}: NOT TRIED: ${messageOf(error).slice(-600)}`)
    else printDetail(`NOT RECOVERED: ${messageOf(error).slice(-2000)}`)
    return { diagnosis, isRecovered: false }
  }
}

/** After a wrong diagnosis, the cluster may look healthy with the fault still in place. */
const isClean = ({ isRecovered, diagnosis }: Outcome): boolean =>
  isRecovered && diagnosis?.isCauseRight === true

/** Tries faults one after another. A site that can't be repaired is replaced, so it can't spoil later results. */
const tryFaults = async (faults: readonly Fault[]): Promise<{ outcomes: Outcome[]; k3s: string }> => {
  const outcomes: Outcome[] = []
  let site: Site | null = null
  let k3s = ''
  try {
    for (const [index, fault] of faults.entries()) {
      site ??= await openFaultSite(fault.site)
      k3s = k3sLabelOf(site)
      const outcome = await tryFault(site, fault)
      outcomes.push(outcome)
      if (faults[index + 1]?.site === fault.site && (isClean(outcome) || (await undoFault(site, fault))))
        continue
      await site.close()
      site = null
    }
  } catch (error) {
    print(`no site for the remaining faults: ${messageOf(error)}`)
  } finally {
    await site?.close()
  }
  return { outcomes, k3s }
}

/**
 * Breaks running clusters in every way of the catalogue, or in the chosen ways. Counts how often `drover
 * status` names the cause, and how often its remedy works.
 */
export const measureFaults = async (options: BenchOptions): Promise<readonly BenchRow[]> => {
  const skipped = rowsWithoutLab('faults')
  if (skipped !== null) return skipped
  const isReal = (process.env['K3S_BIN'] ?? '') !== ''
  const chosen = FAULTS.filter(
    ({ name, site }) =>
      (options.faults.length === 0 || options.faults.includes(name)) && site === (options.site ?? site),
  )
  const { outcomes, k3s } = await tryFaults(chosen.filter(({ needsRealK3s }) => isReal || !needsRealK3s))
  const diagnoses = outcomes.flatMap(({ diagnosis }) => diagnosis ?? [])
  const seconds = diagnoses.filter(({ isCauseRight }) => isCauseRight).map((right) => right.seconds)
  const ofTried = ({ length }: readonly unknown[]): string =>
    `${String(length)} of ${String(diagnoses.length)}`
  const times = `median ${median(seconds).toFixed(0)} s, at most ${Math.max(...seconds).toFixed(0)} s`
  return [
    { name: 'faults tried', value: `${String(diagnoses.length)} of ${String(chosen.length)}` },
    { name: 'called healthy', value: ofTried(diagnoses.filter((one) => one.isCalledHealthy)), limit: '0' },
    { name: 'right cause in time', value: ofTried(seconds), limit: '>= 90%' },
    { name: 'time to the right cause', value: seconds.length === 0 ? '-' : times },
    { name: 'healthy after the printed remedy', value: ofTried(outcomes.filter((one) => one.isRecovered)) },
  ].map((row) => ({ ...row, k3s }))
}
