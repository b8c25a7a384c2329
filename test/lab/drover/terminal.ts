import type { Host } from '../host.ts'
import { until } from '../until.ts'

/**
 * Runs a command on a terminal, and types each answer once its question has appeared. Returns all that the
 * terminal showed.
 */
export const runOnTerminal = async (
  host: Host,
  command: string,
  dialog: readonly (readonly [question: RegExp, answer: string])[],
): Promise<string> => {
  await host.must('rm -f /tmp/keyboard; mkfifo /tmp/keyboard; : > /tmp/screen')
  const ended = host.sh(`script -qefc '${command}' /dev/null <> /tmp/keyboard > /tmp/screen`, {
    timeoutMs: 600_000,
  })
  const saw = (): Promise<string> => host.readFile('/tmp/screen')
  for (const [question, answer] of dialog) {
    await until(String(question), async () => question.test(await saw()) || null, { limitMs: 180_000, saw })
    await host.writeFile('/tmp/answer', `${answer.trim()}\n`)
    await host.must('cat /tmp/answer > /tmp/keyboard')
  }
  const { code } = await ended
  if (code !== 0) throw new Error(`on ${host.name}, ${command}: exit ${String(code)}\n${await saw()}`)
  return saw()
}
