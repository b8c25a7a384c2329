import { createMessage, NEWEST_KNOWN_K3S_MINOR, type PlanResponse } from '@drover/protocol'
import { expect, it } from 'vitest'
import { CliError } from '../cli-error.ts'
import { planWithDefaultVersion, untestedVersionWarning } from './k3s-version.ts'

const NOT_FOUND = new CliError(2, 'no such release', {
  faults: [{ path: 'k3s.version', reason: "can't be found", value: null, line: null, column: null }],
})
const TESTED = { findings: [] }
const UNTESTED: Pick<PlanResponse, 'findings'> = {
  findings: [
    { level: 'asks', said: createMessage('spec.version-newer', { version: 'x', known: 'y' }), on: [] },
  ],
}

const choose = async (plans: Record<string, Pick<PlanResponse, 'findings'>>): Promise<string> => {
  const planned = await planWithDefaultVersion(async (version) => {
    const plan = plans[version]
    if (plan === undefined) throw NOT_FOUND
    return { version, plan }
  })
  return planned.version
}

it('the default is the newest tested minor version, even if stable is newer', async () => {
  expect(await choose({ [NEWEST_KNOWN_K3S_MINOR]: TESTED, stable: UNTESTED })).toBe(NEWEST_KNOWN_K3S_MINOR)
})

it('a mirror without that version gives its stable release, but never an untested one', async () => {
  expect(await choose({ stable: TESTED })).toBe('stable')
  await expect(choose({ stable: UNTESTED })).rejects.toBe(NOT_FOUND)
  await expect(choose({})).rejects.toBe(NOT_FOUND)
})

const NEW_CLUSTER = { written: null, approved: null, file: 'home.yaml' }

it.each([
  [undefined, null],
  [NEWEST_KNOWN_K3S_MINOR, null],
  ['v1.36.2+k3s1', null],
  ['1.40', expect.stringMatching(/^Warning: k3s 1\.40 is newer than .* leave out --k3s-version\.$/)],
  ['v1.99.0+k3s1', expect.stringContaining('is newer than')],
  ['stable', expect.stringContaining('k3s stable may be newer than')],
])('--k3s-version %s gets a warning only if it may be untested', (k3sVersion, warning) => {
  expect(untestedVersionWarning(NEW_CLUSTER, { k3sVersion })).toEqual(warning)
})

it.each(['k3s: 1.40', 'k3s: { version: 1.40 }'])('an existing spec with %s gets the warning', (written) => {
  expect(untestedVersionWarning({ ...NEW_CLUSTER, written }, {})).toMatch(
    /k3s 1\.40 is newer .* in home\.yaml/,
  )
})
