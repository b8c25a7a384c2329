import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { readJobs, runReleaseStep } from '../../test/kit/release/workflow.ts'
import { hasPassed, recordPass } from './gate-record.ts'
import { requireUpdatedLibraries, type SystemLibrary } from './system-libraries.ts'

const root = join(import.meta.dirname, '../..')

it('every action is pinned by its commit', () => {
  const actions = readdirSync(join(root, '.github/workflows'))
    .flatMap((file) => Object.values(readJobs(root, file)))
    .flatMap(({ steps }) => steps.flatMap(({ uses }) => uses ?? []))
  expect(actions.filter((action) => !/@[0-9a-f]{40}$/.test(action))).toEqual([])
})

it("one job gets the key, and has no tests, privileges, third party's action or other job's files", () => {
  const jobs = Object.values(readJobs(root)).map((job) => JSON.stringify(job))
  const withKey = jobs.filter((job) => job.includes('secrets.SIGNING_KEY }}'))
  expect(withKey).toEqual([expect.stringContaining('libc6:arm64')])
  expect(withKey[0]).not.toMatch(/npm (?:run )?test|--privileged|"uses":"(?!actions\/(?:checkout|upload-))/)
  expect(jobs.find((job) => job.includes('test:release'))).not.toMatch(/secrets\.|"environment"/)
})

it("the gate's passes reach the job that signs", () => {
  const createClone = (): string => {
    const clone = mkdtempSync(join(tmpdir(), 'drover-job-'))
    onTestFinished(() => rmSync(clone, { recursive: true }))
    cpSync(join(root, '.github'), join(clone, '.github'), { recursive: true })
    return clone
  }
  const tested = { root: createClone(), commit: 'a'.repeat(40), k3s: 'the stand-in' }
  const signing = { ...tested, root: createClone() }
  const output = join(tested.root, 'output')
  for (const file of ['one.test.ts', 'two.test.ts']) recordPass(tested, file)
  runReleaseStep(tested.root, "Hand over the gate's passes", { env: { GITHUB_OUTPUT: output } })
  const PASSES = /^passes=(.*)$/m.exec(readFileSync(output, 'utf8'))?.[1]
  runReleaseStep(signing.root, "Take over the gate's passes", { env: { PASSES } })
  expect(hasPassed(signing, 'two.test.ts')).toBe(true)
})

it('a signed build refuses the libraries for cross-compilers', () => {
  const check = (name: string) => () =>
    requireUpdatedLibraries([{ component: { name } } as SystemLibrary], 'arm64')
  expect(check('libc6-arm64-cross')).toThrow(/add-architecture arm64 .* install libc6:arm64/)
  expect(check('libc6')).not.toThrow()
})
