package status

import "testing"

func TestARefusalIsTheCauseOfAnUnreadyPod(t *testing.T) {
	for action, want := range map[string]string{"refuse": "other data (foreign-cluster)", "start": "no read (unready-quorum)"} {
		report := `{"ready_reason": "unready-quorum", "ready_sentence": "no read",
			"last_decision": {"action": "` + action + `", "reason": "foreign-cluster", "sentence": "other data"}}`
		if got := causeInReport([]byte(report)); got != want {
			t.Errorf("after %s: got %q, want %q", action, got, want)
		}
	}
}
