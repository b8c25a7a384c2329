// The record of `npm run test:release`: one line for each test file that passed, with the commit and the k3s.
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { RELEASE_GATE } from '../test/slow-parts.ts'
import { git, hasUncommittedChanges } from './git.ts'
import { ReleaseError } from './release-error.ts'

/** What a pass is valid for. */
export type GateRun = { readonly root: string; readonly commit: string; readonly k3s: string }

const recordOf = (root: string): string => join(root, 'node_modules/.cache/drover-release-gate.tsv')
const readLines = (root: string): readonly string[] =>
  existsSync(recordOf(root)) ? readFileSync(recordOf(root), 'utf8').split('\n') : []
const lineOf = ({ commit, k3s }: GateRun, file: string): string => [commit, k3s, file].join('\t')

export const hasPassed = (run: GateRun, file: string): boolean =>
  readLines(run.root).includes(lineOf(run, file))

export const recordPass = (run: GateRun, file: string): void => {
  mkdirSync(dirname(recordOf(run.root)), { recursive: true })
  appendFileSync(recordOf(run.root), `${lineOf(run, file)}\n`)
}

/** Returns the commit that is checked out. Throws if the work tree differs from it. */
export const readCleanCommit = (root: string): string => {
  const { status, stdout } = git(root, ['rev-parse', 'HEAD'])
  if (status !== 0)
    throw new ReleaseError("the release gate tests a commit, and git can't read one here. Use a git clone.")
  if (hasUncommittedChanges(root))
    throw new ReleaseError(
      'the release gate tests a commit, and the work tree has uncommitted changes. Commit them, or set them aside:\n  git stash --include-untracked',
    )
  return stdout.trim()
}

/** Throws unless every file of the gate has passed for this commit on one k3s. Returns a line that names it. */
export const requireGatePass = (root: string): string => {
  const commit = readCleanCommit(root)
  const files = RELEASE_GATE.flatMap((stage) => stage.files)
  const passedOn = [...new Set(readLines(root).map((line) => line.split('\t')[1] ?? ''))].filter((k3s) =>
    files.every((file) => hasPassed({ root, commit, k3s }, file)),
  )
  const name = `commit ${commit.slice(0, 8)}`
  if (passedOn.length > 0) return `Its ${name} passed the release gate on ${passedOn.join(', and on ')}.`
  throw new ReleaseError(
    `${name} hasn't passed the release gate in this clone. Run it as root:\n  npm run test:release\nOr build unsigned files for your own use:\n  npm run release -- --untested`,
  )
}
