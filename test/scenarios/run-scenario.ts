import { SCENARIO_COMMANDS } from '../kit/commands/index.ts'
import { type PlannerHarness, createPlannerHarness } from '../kit/planner-harness/harness.ts'

const SEPARATOR = '----'

/** A comment or blank line, or a command with its body. The recorded output is discarded. */
type ScenarioBlock =
  | { readonly kind: 'text'; readonly line: string }
  | { readonly kind: 'call'; readonly line: string; readonly body: readonly string[] }

/**
 * Parses a scenario file. Each command is followed by its body, a separator, and its output up to the next
 * blank line.
 */
export const parseScenario = (text: string): readonly ScenarioBlock[] => {
  const parts: ScenarioBlock[] = []
  const lines = text.split('\n')
  for (let at = 0; at < lines.length; at += 1) {
    const line = lines[at] ?? ''
    if (line === '' || line.startsWith('#')) {
      parts.push({ kind: 'text', line })
      continue
    }
    const blank = lines.indexOf('', at)
    const end = blank < 0 ? lines.length : blank
    const block = lines.slice(at, end)
    const separatorAt = block.indexOf(SEPARATOR)
    if (separatorAt > 0) {
      parts.push({ kind: 'call', line, body: block.slice(1, separatorAt) })
      at = end - 1
    } else parts.push({ kind: 'call', line, body: [] })
  }
  return parts
}

const runCall = (harness: PlannerHarness, line: string, body: readonly string[]): string => {
  const [name = '', ...words] = line.split(' ')
  const command = SCENARIO_COMMANDS.find((one) => one.name === name)
  if (command === undefined)
    throw new Error(
      `no command is called ${name}; there are ${SCENARIO_COMMANDS.map((one) => one.name).join(', ')}`,
    )
  return command.run(harness, { words, body: body.length === 0 ? '' : `${body.join('\n')}\n` })
}

/** Runs a scenario, and returns its text with each command followed by its actual output. */
export const runScenario = (text: string): string => {
  const harness = createPlannerHarness()
  const out = parseScenario(text).map((part) => {
    if (part.kind === 'text') return part.line
    const printed = runCall(harness, part.line, part.body).trimEnd()
    const head = [part.line, ...part.body].join('\n')
    return printed === '' && part.body.length === 0 ? head : `${head}\n${SEPARATOR}\n${printed}`.trimEnd()
  })
  return out.join('\n')
}
