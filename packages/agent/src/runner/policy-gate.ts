import {
  DROVER_LAYOUT,
  parseStrictJson,
  normalizePastedJson,
  type StepClass,
  type StepKind,
  STEPS,
  type TypedOrder,
} from '@drover/protocol'
import { decodeText } from '@drover/protocol/node'
import { type PolicyDenial, evaluatePolicy, type PolicyFile, parseHostPolicy } from '../core/policy.ts'
import type { HostReader } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'

const POLICY = absolutePath(DROVER_LAYOUT.policy)
const VETO = absolutePath(DROVER_LAYOUT.veto)

const loadPolicy = async (host: HostReader): Promise<PolicyFile> => {
  const stat = await host.files.stat(POLICY)
  if (stat === null) return { is: 'none' }
  if (stat.kind !== 'file') return { is: 'broken', why: "it isn't a regular file" }
  if (stat.uid !== 0 || (stat.mode & 0o022) !== 0)
    return { is: 'broken', why: 'it must belong to root, and no one else may be able to write to it' }
  if (stat.bytes > 65_536) return { is: 'broken', why: 'it is larger than 64 KiB' }
  const text = decodeText((await host.files.read(POLICY)) ?? new Uint8Array())
  const written = parseStrictJson(text)
  const parsed = written.ok ? written : parseStrictJson(normalizePastedJson(text))
  if (parsed.ok) return parseHostPolicy(parsed.value)
  return {
    is: 'broken',
    why: `line ${String(text.slice(0, parsed.at).split('\n').length)}: ${parsed.reason}`,
  }
}

const stepClassOf = (order: TypedOrder): StepClass => {
  const definition = STEPS[order.kind] as { readonly class: (params: unknown) => StepClass }
  return definition.class(order.params)
}

/**
 * Re-reads the host's policy and VETO files. Returns why a step of this kind and class is denied, or null if
 * it is allowed.
 */
export const checkStepPolicy = async (
  host: HostReader,
  kind: StepKind,
  stepClass: StepClass,
): Promise<PolicyDenial | null> =>
  evaluatePolicy({ kind, class: stepClass, file: await loadPolicy(host), veto: await host.files.has(VETO) })

/** Returns why the host's policy or VETO file denies the order's step, or null if it is allowed. */
export const checkOrderPolicy = (host: HostReader, order: TypedOrder): Promise<PolicyDenial | null> =>
  checkStepPolicy(host, order.kind, stepClassOf(order))
