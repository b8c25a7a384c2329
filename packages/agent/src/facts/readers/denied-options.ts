import { readHostPolicy } from '../../host/read/policy.ts'
import type { FactReader } from './reader.ts'

export const readDeniedOptions: FactReader<'deniedOptions'> = async (host) => {
  const file = await readHostPolicy(host)
  return file.is === 'policy' ? (file.policy.deny_options ?? []) : []
}
