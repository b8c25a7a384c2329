// The web page loads this, so it must not import zod.
export { cidrContains, parseCidr } from '../net/cidr.ts'
export { rulesetAllows } from './admits.ts'
