import { type ClusterSpec, isObject, isSameJson } from '@drover/protocol'
import { editSpecText } from '@drover/protocol/spec'
import type { SubmittedSpec } from '../../store/plan-notes.ts'
import { parseAndPinSpec, type SpecParsingDeps } from './read-spec.ts'

/** A text may omit what the planner chooses. */
const agreesWith = (stated: unknown, actual: unknown): boolean =>
  isObject(stated) && isObject(actual)
    ? Object.entries(stated).every(([key, value]) => agreesWith(value, actual[key]))
    : stated === undefined || isSameJson(stated, actual)

/** `count` means nothing beside names, and the text's version may be a channel or a minimum. */
const comparablePartOf = ({ k3s, servers, ...rest }: ClusterSpec): Readonly<Record<string, unknown>> => ({
  ...rest,
  k3s: { ...k3s, version: undefined },
  servers: { ...servers, count: servers.names?.length ?? servers.count },
})

/**
 * Writes Drover's own change of a spec into the user's text. Returns null if the result would mean another
 * spec.
 */
export const updateSpecText = async (
  context: SpecParsingDeps,
  written: SubmittedSpec,
  { before, after }: { readonly before: ClusterSpec; readonly after: ClusterSpec },
): Promise<SubmittedSpec | null> => {
  if (isSameJson(before, after)) return written
  const { files } = written
  const text = editSpecText(written.text, before, after)
  const { spec } = await parseAndPinSpec(context, text, {
    upgrade: false,
    files,
    approved: after.k3s.version,
  })
  if (spec === null) return null
  const old = comparablePartOf(before)
  const wanted = comparablePartOf(after)
  const isTrue = Object.entries(comparablePartOf(spec)).every(
    ([name, section]) => isSameJson(old[name], wanted[name]) || agreesWith(section, wanted[name]),
  )
  return isTrue ? { text, files } : null
}
