export { redactSecrets } from '@drover/protocol'
