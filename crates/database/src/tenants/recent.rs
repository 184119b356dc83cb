//! A reading that many callers share.

use crate::Error;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// The newest answer to a question.
pub(crate) struct Recent<Question, Answer>(Mutex<Option<Reading<Question, Answer>>>);

struct Reading<Question, Answer> {
    question: Question,
    began: Instant,
    answer: Result<Arc<Answer>, Error>,
}

impl<Question, Answer> Default for Recent<Question, Answer> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<Question: PartialEq, Answer> Recent<Question, Answer> {
    /// An answer whose reading began at most `age_max` before this call. Even with zero, callers that wait together share one.
    pub(crate) async fn get(
        &self,
        question: Question,
        age_max: Duration,
        read: impl Future<Output = Result<Answer, Error>>,
    ) -> Result<Arc<Answer>, Error> {
        let asked = Instant::now();
        let mut newest = self.0.lock().await;
        if let Some(known) =
            newest.as_ref().filter(|known| known.question == question && known.began + age_max >= asked)
        {
            return known.answer.clone();
        }
        let began = Instant::now();
        newest.insert(Reading { question, began, answer: read.await.map(Arc::new) }).answer.clone()
    }
}
