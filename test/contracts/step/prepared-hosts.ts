import { afterAll, afterEach } from 'vitest'
import { updateHostState } from '../../kit/fake-host/host-state.ts'
import { copyFakeHost, prepareHostForStepTest } from './execute-order.ts'
import { removeFakeHostDir, createFakeHostDir, type StepTestCase } from './step-case.ts'

/**
 * Returns a factory for fake hosts that have the preconditions of a step test case. Each case is prepared
 * once and then copied, and all hosts are removed after the tests.
 */
export const createPreparedHostFactory = (): ((kind: StepTestCase) => Promise<string>) => {
  const templates = new Map<StepTestCase, string>()
  const roots: string[] = []
  afterEach(() => roots.splice(0).forEach(removeFakeHostDir))
  afterAll(() => [...templates.values()].forEach(removeFakeHostDir))
  const templateFor = async (kind: StepTestCase): Promise<string> => {
    const cached = templates.get(kind)
    if (cached !== undefined) return cached
    const template = createFakeHostDir()
    templates.set(kind, template)
    await prepareHostForStepTest(template, kind)
    updateHostState(template, () => undefined)
    return template
  }
  return async (kind) => {
    const root = createFakeHostDir()
    roots.push(root)
    copyFakeHost(await templateFor(kind), root)
    return root
  }
}
