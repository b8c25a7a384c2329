import {
  ClusterSpecSchema,
  ERRORS,
  remedyFor,
  type MessageCode,
  createMessage,
  MESSAGES,
} from '@drover/protocol'
import { schemaKeysAt } from '@drover/protocol/spec'
import { describe, expect, it } from 'vitest'

/** Every remedy and next-step text that is shown to users. */
const ADVICE: readonly string[] = [
  ...Object.values(ERRORS).map(({ remedy }) => remedy),
  ...Object.keys(MESSAGES).flatMap((code) => remedyFor(createMessage(code as MessageCode)) ?? []),
]

/**
 * Words that only look like spec fields: settings of the coordinator, values of charts, a field of a claim, a
 * protocol and a file.
 */
const NON_SPEC_FIELDS = [
  'apiVersion',
  'releaseBase',
  'channelBase',
  'defaultSettings.taintToleration',
  'speaker.ignoreExcludeLB',
  'prometheus.prometheusSpec.storageSpec',
  'ingressClass.name',
  'hostNetwork',
  'additionalArguments',
  'updateStrategy.rollingUpdate.maxUnavailable',
  'volumeName',
  'iSCSI',
  'registries.yaml',
]

const isField = (path: string): boolean => {
  const parts = path.split('.')
  return parts.every((part, at) => schemaKeysAt(ClusterSpecSchema, parts.slice(0, at)).includes(part))
}

/**
 * Finds words that look like spec fields: camelCase words, and dotted paths that start with a top-level spec
 * field.
 */
const fieldsIn = (text: string): readonly string[] =>
  (text.match(/(?<![\w/.-])[a-z]\w*(?:\.[a-z]\w*)*(?![\w/-])/g) ?? []).filter((word) => {
    const [first = '', ...rest] = word.split('.')
    return /[a-z][A-Z]/.test(word) || (rest.length > 0 && isField(first))
  })

describe('remedies and next steps shown to users', () => {
  it('the fixes suggested in error messages mention only spec fields that exist', () => {
    const named = ADVICE.flatMap(fieldsIn).filter((field) => !NON_SPEC_FIELDS.includes(field))
    expect(named.length).toBeGreaterThan(10)
    expect([...new Set(named)].filter((field) => !isField(field))).toEqual([])
  })

  it('the check of suggested fixes detects an unknown spec field', () => {
    expect(fieldsIn('Set `nodeName`, k3s.versions or firewall.admins in /etc/x.yaml')).toEqual([
      'nodeName',
      'k3s.versions',
      'firewall.admins',
    ])
    expect(['nodeName', 'k3s.versions', 'firewall.admins'].filter(isField)).toEqual(['firewall.admins'])
  })
})
