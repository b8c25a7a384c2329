import { NEWEST_KNOWN_K3S_MINOR, type PlanResponse } from '@drover/protocol'
import { asProblem, CliError } from '../cli-error.ts'
import { findVersionInSpec } from '../input/spec-version.ts'
import type { Target } from './choose-cluster.ts'
import type { UpOptions } from './options.ts'

const minorOf = (version: string): number => Number(/^v?1\.(\d+)/.exec(version)?.[1])

type PlanResult = { readonly plan: Pick<PlanResponse, 'findings'> }

/**
 * Plans with the channel of the newest tested minor version. If a mirror or the coordinator's cache lacks
 * that channel, falls back to `stable`, unless `stable` is an untested version.
 */
export const planWithDefaultVersion = async <T extends PlanResult>(
  planWith: (version: string, options: { readonly isDryRun: boolean }) => Promise<T>,
): Promise<T> => {
  try {
    return await planWith(NEWEST_KNOWN_K3S_MINOR, { isDryRun: false })
  } catch (error) {
    if (!asProblem(error).faults.some(({ path }) => path === 'k3s.version')) throw error
    const trial = await planWith('stable', { isDryRun: true }).catch(() => null)
    if (trial === null || trial.plan.findings.some(({ said }) => said.code === 'spec.version-newer'))
      throw error
    return planWith('stable', { isDryRun: false })
  }
}

/** Describes the k3s that a new spec gets. */
export const describeK3sVersion = ({ k3sVersion }: Pick<UpOptions, 'k3sVersion'>): string =>
  k3sVersion === undefined ? `the newest k3s ${NEWEST_KNOWN_K3S_MINOR}` : `k3s ${k3sVersion}`

/** Warns if a new cluster gets, or may get, a k3s that Drover hasn't been tested with. */
export const untestedVersionWarning = (
  { written, approved, file }: Pick<Target, 'written' | 'approved' | 'file'>,
  options: Pick<UpOptions, 'k3sVersion' | 'adopt'>,
): string | null => {
  const version = written === null ? options.k3sVersion : findVersionInSpec(written)?.value
  if (version === undefined || approved !== null || options.adopt === true) return null
  const isChannel = /(?:stable|latest)$/i.test(version)
  if (!isChannel && !(minorOf(version) > minorOf(NEWEST_KNOWN_K3S_MINOR))) return null
  const fix =
    written === null ? 'leave out --k3s-version' : `set k3s.version to ${NEWEST_KNOWN_K3S_MINOR} in ${file}`
  return `Warning: k3s ${version} ${isChannel ? 'may be' : 'is'} newer than ${NEWEST_KNOWN_K3S_MINOR}, the newest that Drover has been tested with. For a tested one, ${fix}.`
}

/** Returns the parser of an option that takes a release tag or a channel. */
export const parseK3sVersion =
  (flag: string) =>
  (text: string): string => {
    if (/^(?:stable|latest|v?1\.\d{1,3}(?:\.\d{1,3}(?:-rc\d{1,2})?(?:\+k3s\d{1,2})?)?)$/.test(text))
      return text.replace(/^(?=\d.*\+)/, 'v')
    throw new CliError(2, `${flag} ${JSON.stringify(text.slice(0, 40))} isn't a k3s version`, {
      remedy: 'Use stable, latest, a minor version such as 1.36, or a tag such as v1.36.2+k3s1',
    })
  }
