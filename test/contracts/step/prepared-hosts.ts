import { afterAll, afterEach } from 'vitest'
import { updateHostState } from '../../kit/fake-host/host-state.ts'
import { copyHost, prepareHostForCase } from './execute-order.ts'
import { removeHostRoot, createHostRoot, type StepCase } from './step-case.ts'

/**
 * Returns a factory for fake hosts that have the preconditions of a step test case. Each case is prepared
 * once and then copied, and all hosts are removed after the tests.
 */
export const createPreparedHostFactory = (): ((kind: StepCase) => Promise<string>) => {
  const templates = new Map<StepCase, string>()
  const roots: string[] = []
  afterEach(() => roots.splice(0).forEach(removeHostRoot))
  afterAll(() => [...templates.values()].forEach(removeHostRoot))
  const templateFor = async (kind: StepCase): Promise<string> => {
    const cached = templates.get(kind)
    if (cached !== undefined) return cached
    const template = createHostRoot()
    templates.set(kind, template)
    await prepareHostForCase(template, kind)
    updateHostState(template, () => undefined)
    return template
  }
  return async (kind) => {
    const root = createHostRoot()
    roots.push(root)
    copyHost(await templateFor(kind), root)
    return root
  }
}
