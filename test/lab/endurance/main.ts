// Runs `npm run test:endurance`. See CONTRIBUTING.md.
import { parseArgs } from 'node:util'
import { missingForApplications } from '../applications/requirements.ts'
import { hasDnsmasq } from '../dhcp.ts'
import { missingForSickShop } from '../drover/sick-shop.ts'
import { missingLabRequirements } from '../requirements.ts'
import { drawRounds, formatRound, parseRound, type Round } from './draw.ts'
import { EVENTS } from './events.ts'
import { playRound, recover, type RoundResult } from './play-round.ts'
import { formatAvailability } from './report.ts'
import { bootHosts, log, setUpSite } from './site.ts'

const HELP = `npm run test:endurance [-- --seed N]… [--events N]   a new cluster for each seed; by default 1, 2 and 3, with 20 events each
npm run test:endurance -- ROUND…                     these rounds, such as leak:2 upgrade+power-cut:3
Events: ${Object.keys(EVENTS).join(' ')}`

const refuse = (message: string): never => {
  console.error(`test:endurance: ${message}`)
  process.exit(2)
}

const parseSequences = (): readonly (readonly Round[])[] => {
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: {
        seed: { type: 'string', multiple: true, default: ['1', '2', '3'] },
        events: { type: 'string', default: '20' },
        help: { type: 'boolean', default: false },
      },
    })
    if (values.help) {
      console.log(HELP)
      process.exit(0)
    }
    if (![...values.seed, values.events].every((value) => /^[1-9]\d*$/.test(value)))
      throw new Error('--seed and --events are positive integers')
    return positionals.length > 0
      ? [positionals.map(parseRound)]
      : values.seed.map((seed) => drawRounds(Number(seed), Number(values.events)))
  } catch (error) {
    return refuse(`${(error as Error).message}\n${HELP}`)
  }
}

const findMissingRequirement = (): string | null => {
  const [missing] = missingLabRequirements()
  if (missing !== undefined) return `needs ${missing.what}: ${missing.how}`
  if (!hasDnsmasq()) return "needs Debian's dnsmasq-base"
  return (
    missingForSickShop() ??
    missingForApplications() ??
    ((process.env['K3S_NEXT_BIN'] ?? '') === '' ? 'needs K3S_NEXT_BIN' : null)
  )
}

const reportFailure = (reason: string, played: readonly Round[]): void => {
  log(`FAILED: ${reason}\nTo repeat it:\n  npm run test:endurance -- ${played.map(formatRound).join(' ')}`)
  process.exitCode = 1
}

/** Plays rounds on a new cluster, for as long as it recovers from them. */
const playSequence = async (rounds: readonly Round[]): Promise<readonly RoundResult[]> => {
  const results: RoundResult[] = []
  log(`rounds: ${rounds.map(formatRound).join(' ')}`)
  const tour = await bootHosts()
  let stopClient = (): Promise<void> => Promise.resolve()
  try {
    const site = await setUpSite(tour)
    stopClient = site.stopClient
    await recover(site)
    for (const round of rounds) {
      const result = await playRound(site, round, results)
      results.push(result)
      for (const failure of result.failures) reportFailure(failure, rounds.slice(0, results.length))
      log(
        `finished round ${String(results.length)} of ${String(rounds.length)}:\n${formatAvailability([result])}`,
      )
    }
  } catch (error) {
    log(await tour.type('drover status 2>&1 || true; kubectl get pods -A -o wide 2>&1 || true'))
    reportFailure((error as Error).message, rounds.slice(0, results.length + 1))
  } finally {
    await stopClient()
    await tour.close()
  }
  return results
}

const sequences = parseSequences()
if (process.env['DROVER_KEEP_LAB'] === '1' && sequences.length > 1)
  refuse('DROVER_KEEP_LAB keeps one cluster. Name one --seed, or the rounds')
const missing = findMissingRequirement()
if (missing !== null) refuse(`it ${missing}. See "The endurance test" in CONTRIBUTING.md`)
const results: RoundResult[] = []
for (const rounds of sequences) results.push(...(await playSequence(rounds)))
const passed = results.flatMap(({ round, failures }) => (failures.length === 0 ? round : [])).length
console.log(
  `\n${formatAvailability(results)}\n\n${String(passed)} of ${String(sequences.flat(2).length)} events passed.`,
)
