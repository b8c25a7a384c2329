export { ALERT_FORMATTERS, type AlertPayload, type FormattedAlert, isUrgent } from './alert-formats.ts'
export {
  COORDINATOR_ALERT_AFTER_MS,
  coordinatorAlertOf,
  STOPPED_WITHOUT_COORDINATOR,
  watchedChannelSchema,
  watchedChannelSealContext,
} from './coordinator-watch.ts'
export { type DeliveryFailure, failureOfError } from './refusal.ts'
