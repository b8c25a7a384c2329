import process from 'node:process'
import { startupSnapshot } from 'node:v8'
import { interceptMutations } from '@drover/agent'
import { executeStepOnFakeHost } from './execute-order.ts'
import { CRASH_TEST_CASES, fakeHostAt, orderForCase } from './step-case.ts'

/** Returns a function that kills this process with SIGKILL on its n-th call. With 0 it never does. */
const dieAt = (crashPoint: number): (() => void) => {
  let calls = 0
  return () => {
    calls += 1
    if (calls === crashPoint) process.kill(process.pid, 'SIGKILL')
  }
}

const main = async (): Promise<void> => {
  const [root = '', name = '', journalCrashPoint = '0', changeCrashPoint = '0'] = process.argv.slice(1)
  const kind = CRASH_TEST_CASES.find((one) => one === name)
  if (kind === undefined) throw new Error(`no case ${name}`)

  const atAppend = dieAt(Number(journalCrashPoint))
  const atChange = dieAt(Number(changeCrashPoint))
  const host = interceptMutations(fakeHostAt(root), async (_name, _what, go) => {
    atChange()
    const result = await go()
    atChange()
    return result
  })
  const end = await executeStepOnFakeHost({ root, order: orderForCase(kind), host, hook: atAppend })
  if (end.type !== 'DONE') throw new Error(`${kind} failed without a crash: ${JSON.stringify(end)}`)
}

// The harness starts this program from a V8 startup snapshot, in which all modules are already evaluated.
startupSnapshot.setDeserializeMainFunction(() => void main())
